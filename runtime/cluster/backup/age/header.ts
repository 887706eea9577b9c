/**
 * The header of a file in the format age, version 1, for X25519 keys and passphrases. It holds the file's
 * key, wrapped for each recipient. (c2sp.org/age) Two further types of recipients are Trivet's own, and the
 * program age skips them: an operator, and the machines of a site without operators.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hkdfSync,
  scryptSync,
} from 'node:crypto';
import { randomBytes } from '../../../base/host/random.ts';
import { openAsOperator, sealForOperator } from '../operator-copies.ts';

/** `keys` are X25519 keys: public ones to write, and private ones to read. A passphrase excludes them. */
export interface AgeKeys {
  readonly keys: readonly Buffer[];
  readonly passphrase: string;
  /** Operators' keys: as in a configuration to write, and in PEM to read. */
  readonly operators?: readonly string[];
  /** The key is the result of `siteKeyOf` in `keys/backup-keys.ts`. */
  readonly site?: { readonly name: string; readonly key: string } | undefined;
}

export const ageMagic = 'age-encryption.org/v1';
export const tagBytes = 16;
/** The logarithm of scrypt's cost: age's default, and the highest that is accepted (1 GiB of memory). */
const [workFactor, maxWorkFactor] = [18, 20];
const zeroNonce = Buffer.alloc(12);
const basePoint = Buffer.concat([Buffer.of(9), Buffer.alloc(31)]);

export function writeHeader(fileKey: Buffer, { keys, passphrase, operators = [], site }: AgeKeys): string {
  const stanza = (words: string, key: Buffer) => `-> ${words}\n${encode(seal(key, zeroNonce, fileKey))}\n`;
  const stanzas = keys.map((recipient) => {
    const secret = randomBytes(32);
    const share = multiply(secret, basePoint);
    return stanza(`X25519 ${encode(share)}`, keyFromShare(multiply(secret, recipient), share, recipient));
  });
  const salt = randomBytes(16);
  for (const operator of operators) {
    const key = randomBytes(32);
    stanzas.push(stanza(`trivet-operator ${sealForOperator(encode(key), operator)}`, key));
  }
  if (site) stanzas.push(stanza(`trivet-site ${encode(salt)} ${site.name}`, keyFromSite(site.key, salt)));
  if (passphrase !== '')
    stanzas.push(
      stanza(`scrypt ${encode(salt)} ${workFactor}`, keyFromPassphrase(passphrase, salt, workFactor)),
    );
  const text = `${ageMagic}\n${stanzas.join('')}---`;
  return `${text} ${macOf(text, fileKey)}\n`;
}

/** Returns the name of the cluster whose enrolment secret opens the file, if there is one. */
export function siteOf(start: Buffer): string | undefined {
  return /^-> trivet-site \S+ ([a-z0-9-]+)$/m.exec(start.toString('latin1').split('\n---')[0]!)?.[1];
}

/** @param start the first bytes of the file */
export function readHeader(
  start: Buffer,
  keys: AgeKeys,
): { readonly fileKey: Buffer; readonly bytes: number } | 'damaged' | 'wrongKey' {
  const [whole, text = '', mac] = /^(.*?\n---) (\S{43})\n/s.exec(start.toString('latin1')) ?? [];
  if (whole === undefined) return 'damaged';
  const stanzas = [...text.matchAll(/^-> (.*)\n(.*)$/gm)];
  for (const [, words = '', body = ''] of stanzas)
    for (const key of wrappingKeys(words.split(' '), keys, stanzas.length === 1)) {
      const fileKey = body.length === 43 ? unseal(key, zeroNonce, Buffer.from(body, 'base64')) : null;
      if (fileKey !== null)
        return macOf(text, fileKey) === mac ? { fileKey, bytes: whole.length } : 'damaged';
    }
  return 'wrongKey';
}

function wrappingKeys(
  [type, argument = '', factor]: readonly string[],
  { keys, passphrase, operators = [], site }: AgeKeys,
  isAlone: boolean,
): readonly Buffer[] {
  const bytes = Buffer.from(argument, 'base64');
  if (type === 'trivet-site') return site ? [keyFromSite(site.key, bytes)] : [];
  if (type === 'trivet-operator')
    return operators
      .map((privateKey) => Buffer.from(openAsOperator([argument], privateKey) ?? '', 'base64'))
      .filter(({ length }) => length === 32);
  if (type === 'X25519' && bytes.length === 32)
    return keys.map((secret) => keyFromShare(multiply(secret, bytes), bytes, multiply(secret, basePoint)));
  const isUsable = type === 'scrypt' && isAlone && passphrase !== '' && Number(factor) <= maxWorkFactor;
  return isUsable ? [keyFromPassphrase(passphrase, bytes, Number(factor))] : [];
}

function keyFromShare(shared: Buffer, share: Buffer, recipient: Buffer): Buffer {
  return deriveKey(shared, Buffer.concat([share, recipient]), `${ageMagic}/X25519`);
}

function keyFromSite(key: string, salt: Buffer): Buffer {
  return deriveKey(Buffer.from(key, 'base64'), salt, `${ageMagic}/trivet-site`);
}

function keyFromPassphrase(passphrase: string, salt: Buffer, factor: number): Buffer {
  const labelled = Buffer.concat([Buffer.from(`${ageMagic}/scrypt`), salt]);
  return scryptSync(passphrase, labelled, 32, { N: 2 ** factor, r: 8, p: 1, maxmem: 2 ** 31 });
}

/** X25519 on raw keys. The prefixes are their DER wrappers (RFC 8410). */
function multiply(secret: Buffer, point: Buffer): Buffer {
  const der = (prefix: string, raw: Buffer) =>
    ({ key: Buffer.concat([Buffer.from(prefix, 'hex'), raw]), format: 'der' }) as const;
  return diffieHellman({
    privateKey: createPrivateKey({ ...der('302e020100300506032b656e04220420', secret), type: 'pkcs8' }),
    publicKey: createPublicKey({ ...der('302a300506032b656e032100', point), type: 'spki' }),
  });
}

function macOf(text: string, fileKey: Buffer): string {
  return encode(
    createHmac('sha256', deriveKey(fileKey, Buffer.alloc(0), 'header'))
      .update(text, 'latin1')
      .digest(),
  );
}

export function deriveKey(secret: Buffer, salt: Buffer, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, salt, purpose, 32));
}

export function seal(key: Buffer, nonce: Buffer, plain: Buffer): Buffer {
  const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength: tagBytes });
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/** Returns null for another key or changed bytes. */
export function unseal(key: Buffer, nonce: Buffer, sealed: Buffer): Buffer | null {
  const cipher = createDecipheriv('chacha20-poly1305', key, nonce, { authTagLength: tagBytes });
  try {
    cipher.setAuthTag(sealed.subarray(-tagBytes));
    return Buffer.concat([cipher.update(sealed.subarray(0, -tagBytes)), cipher.final()]);
  } catch {
    return null;
  }
}

function encode(bytes: Buffer): string {
  return bytes.toString('base64').replace(/=+$/, '');
}
