/** The key that signs a factory's batches. Creates the key file if it does not exist, otherwise reuses it. */
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { lstat, writeFile } from 'node:fs/promises';
import { BuildError } from '../../base/build-error.ts';
import { keepOutOfGit } from '../../builder/secrets/keep-out-of-git.ts';
import { ownKeyHeading } from '../../builder/secrets/private-files.ts';
import { readPrivateKey } from '../../builder/signing/key-files.ts';

export interface BatchKey {
  readonly file: string;
  readonly privateKey: KeyObject;
  /** Whether the key has just been created. */
  readonly isNew: boolean;
}

/**
 * The default key file is outside the directory of the image signing keys, because `trivet keys create`
 * refuses a directory that exists already.
 */
export const defaultKeyFile = 'factory.key';

/** @throws BuildError `keys`. */
export async function provideBatchKey(file: string): Promise<BatchKey> {
  const isThere = await lstat(file).then(
    () => true,
    (error: NodeJS.ErrnoException) => error.code !== 'ENOENT',
  );
  if (isThere) return { file, privateKey: await readPrivateKey(file, 'ed25519'), isNew: false };
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  try {
    const text = ownKeyHeading + privateKey.export({ type: 'pkcs8', format: 'pem' });
    await writeFile(file, text, { mode: 0o600, flag: 'wx' });
    keepOutOfGit(file);
    await writeFile(publicFileOf(file), publicKey.export({ type: 'spki', format: 'pem' }));
  } catch (cause) {
    const reason =
      (cause as NodeJS.ErrnoException).code === 'ENOENT' ? 'there is no such directory' : String(cause);
    throw new BuildError('keys', `A key for batches cannot be written to ${file}: ${reason}.`, { cause });
  }
  return { file, privateKey, isNew: true };
}

/** The file with the public key, which is needed to verify a batch. */
export function publicFileOf(file: string): string {
  return file.replace(/(\.key)?$/, '.pub');
}

/**
 * @param text a private or a public key in PEM.
 * @param file the name of its file, for messages.
 * @throws BuildError `keys`.
 */
export async function readBatchPublicKey(text: string, file: string): Promise<KeyObject> {
  try {
    const key = createPublicKey(text);
    if (key.asymmetricKeyType === 'ed25519') return key;
  } catch (cause) {
    throw new BuildError('keys', `${file} is not a key in PEM format.`, { cause });
  }
  throw new BuildError('keys', `${file} is not an Ed25519 key, and batches are signed with Ed25519.`);
}
