/** Makes passwords and private keys. */
import type { KeyObject } from 'node:crypto';
import { promisify } from 'node:util';
import { generateKeyPair } from '../../../../base/host/async-crypto.ts';
import { randomBytes, randomInt, randomUUID } from '../../../../base/host/random.ts';
import type { ValueRule } from '../../../../config/secrets-schema.ts';

const [lower, digits] = ['abcdefghijklmnopqrstuvwxyz', '0123456789'];
const upper = lower.toUpperCase();

/** A password has a character of each group. None needs quoting in a URL, a shell or YAML. */
const groupsOf = {
  alphanumeric: [lower, upper, digits],
  letters: [lower + upper],
  lowercase: [lower],
  uppercase: [upper],
  digits: [digits],
  complex: [lower, upper, digits, '_'],
};

const newPair = promisify(generateKeyPair);

export async function randomValue({ generate, length, characters, format }: ValueRule): Promise<string> {
  const toPem = ({ privateKey }: { privateKey: KeyObject }, traditional: 'pkcs1' | 'sec1' | 'pkcs8') =>
    String(privateKey.export({ format: 'pem', type: format === 'traditional' ? traditional : 'pkcs8' }));
  switch (generate) {
    case 'hex':
      return password([`${digits}abcdef`], length ?? 64);
    case 'base64':
      return characters
        ? btoa(password(groupsOf[characters], length))
        : randomBytes(length ?? 32).toString('base64');
    case 'uuid':
      return randomUUID();
    case 'rsa':
      return toPem(await newPair('rsa', { modulusLength: length ?? 2048 }), 'pkcs1');
    case 'ecdsa':
      return toPem(await newPair('ec', { namedCurve: 'P-256' }), 'sec1');
    case 'ed25519':
      return toPem(await newPair('ed25519', {}), 'pkcs8');
    default:
      return password(groupsOf[characters ?? 'alphanumeric'], length);
  }
}

function password(groups: readonly string[], length = 32): string {
  const alphabet = groups.join('');
  for (;;) {
    const chosen = Array.from({ length }, () => alphabet[randomInt(0, alphabet.length)]!);
    if (groups.every((group) => chosen.some((one) => group.includes(one)))) return chosen.join('');
  }
}
