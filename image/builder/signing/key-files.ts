/** Reads and writes the individual files in a directory of keys. */
import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { BuildError } from '../../base/build-error.ts';

/** The key that signs SHA256SUMS and updates, and its public half. */
export const imageKeyFile = 'image.key';
export const publicKeyFile = 'image.pub';

export function writePrivate(file: string, key: KeyObject): Promise<void> {
  return writeFile(file, key.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600, flag: 'wx' });
}

export async function readCertificate(file: string): Promise<X509Certificate> {
  const text = await readKeyFile(file);
  return parse(file, 'a certificate in PEM', () => new X509Certificate(text));
}

/** @returns the key in PEM, in the format that Node writes. */
export async function readPublicKey(file: string): Promise<string> {
  const text = await readKeyFile(file);
  const key = parse(file, 'a public key in PEM', () => createPublicKey(text));
  checkKind(file, key, 'ed25519');
  return key.export({ type: 'spki', format: 'pem' }).toString();
}

export async function readPrivateKey(file: string, kind: 'rsa' | 'ed25519'): Promise<KeyObject> {
  const text = await readKeyFile(file);
  const key = parse(file, 'a private key in PEM without a password', () => createPrivateKey(text));
  checkKind(file, key, kind);
  return key;
}

function checkKind(file: string, key: KeyObject, kind: string): void {
  if (key.asymmetricKeyType === kind) return;
  throw new BuildError(
    'keys',
    `${file} holds a key of the kind ${key.asymmetricKeyType}, but must hold ${kind}.`,
  );
}

function parse<T>(file: string, what: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new BuildError('keys', `${file} is not ${what}. Take it from your backup of the keys.`, { cause });
  }
}

export async function readKeyFile(file: string): Promise<string> {
  return readFile(file, 'utf8').catch((cause: NodeJS.ErrnoException) => {
    const reasons: Readonly<Record<string, string>> = {
      ENOENT: 'there is no such file. Take it from your backup of the keys',
      EACCES: 'you are not allowed to read it',
    };
    throw new BuildError('keys', `${file} cannot be read: ${reasons[cause.code ?? ''] ?? cause.message}.`, {
      cause,
    });
  });
}
