/**
 * The operator's key, as two files on the workstation. `operator.key` is private and never leaves the
 * workstation. `operator.pub` has one line, which is built into images. The builder creates the key, and the
 * remote commands use it.
 */
import * as crypto from 'node:crypto';
import path from 'node:path';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from '../../base/host/files.ts';
import { generateKeyPairSync } from '../../base/host/random.ts';
import { messageOf } from '../../base/message-of.ts';
import { operatorKeyFile, operatorPublicFile } from './key-directories.ts';

export interface OperatorKey {
  readonly file: string;
  /** PKCS #8 in PEM. */
  readonly privateKey: string;
  /** The public key in DER (SPKI) as Base64, as in the `operators` of a configuration. */
  readonly publicKey: string;
}

/** The key cannot be read, created or used. The message names the file and the reason. */
export class OperatorKeyError extends Error {
  override readonly name = 'OperatorKeyError';
}

/**
 * Reads the key from a directory, or creates it there. `made` says whether it was created. Throws
 * `OperatorKeyError`.
 */
export function provideOperatorKey(directory: string): OperatorKey & { readonly made: boolean } {
  const file = path.join(directory, operatorKeyFile);
  if (existsSync(file)) return { ...readOperatorKey(directory), made: false };
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeKey(file);
    const key = readOperatorKey(directory);
    writeFileSync(path.join(directory, operatorPublicFile), `${key.publicKey}\n`);
    return { ...key, made: true };
  } catch (error) {
    if (error instanceof OperatorKeyError) throw error;
    throw new OperatorKeyError(`The operator's key cannot be written to ${file}: ${messageOf(error)}.`, {
      cause: error,
    });
  }
}

function writeKey(file: string): void {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = privateKey.export({ format: 'pem', type: 'pkcs8' });
  try {
    writeFileSync(file, pem, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    // If another build has created the file in the meantime, use its key.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
}

/** Throws `OperatorKeyError`. */
export function readOperatorKey(directory: string): OperatorKey {
  const file = path.join(directory, operatorKeyFile);
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    const missing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const reason = missing
      ? 'there is no such file; take it from your backup of the keys, or name their directory with --keys'
      : messageOf(error);
    throw new OperatorKeyError(`${file} cannot be read: ${reason}.`, { cause: error });
  }
  try {
    const key = crypto.createPrivateKey(text);
    if (key.asymmetricKeyDetails?.namedCurve !== 'prime256v1') throw new Error('it is not a P-256 key');
    const publicKey = crypto.createPublicKey(key).export({ format: 'der', type: 'spki' }).toString('base64');
    return { file, privateKey: text, publicKey };
  } catch (error) {
    throw new OperatorKeyError(
      `${file} is not a P-256 key in PEM without a password: restore it from your backup, or remove it and rebuild the image.`,
      { cause: error },
    );
  }
}

/** The fingerprint of a public key: `SHA256:` and 64 hexadecimal digits. */
export function operatorFingerprint(publicKey: string): string {
  return `SHA256:${crypto.createHash('sha256').update(Buffer.from(publicKey, 'base64')).digest('hex')}`;
}
