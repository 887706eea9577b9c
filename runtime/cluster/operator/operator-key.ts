/**
 * The operator's key, as two files on the workstation. `operator.key` is private and never leaves the
 * workstation. `operator.pub` has one line, which is built into images. The builder creates the key, and the
 * remote commands use it.
 */
import * as crypto from 'node:crypto';
import path from 'node:path';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from '../../base/host/files.ts';
import { generateKeyPairSync } from '../../base/host/random.ts';
import { os } from '../../base/host/system.ts';
import { messageOf } from '../../base/message-of.ts';

export const operatorKeyFile = 'operator.key';
export const operatorPublicFile = 'operator.pub';
/** Has the `keyFingerprint` by which recipes name a directory of keys. */
export const fingerprintFile = 'fingerprint';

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

/** The default directory of the user's keys: `$XDG_CONFIG_HOME/trivet`, or `~/.config/trivet`. */
export function personalDirectory(environment: NodeJS.ProcessEnv = process.env): string {
  return path.join(environment.XDG_CONFIG_HOME || path.join(os.homedir(), '.config'), 'trivet');
}

/** The directory in which `trivet recipe new` makes a directory of keys for each recipe. */
export function personalKeysDirectory(): string {
  return path.join(personalDirectory(), 'keys');
}

export function keyDirectoriesIn(parent: string): string[] {
  return existsSync(parent)
    ? readdirSync(parent)
        .toSorted()
        .map((name) => path.join(parent, name))
    : [];
}

/**
 * Returns the directories that have an operator's key, the most likely one first: `keys` in the working
 * directory, the keys of the recipes there, the user's personal directory, and the keys of other recipes.
 */
export function operatorDirectories(): string[] {
  const hasKey = (directory: string): boolean => existsSync(path.join(directory, operatorKeyFile));
  const ofRecipes = keyDirectoriesIn(personalKeysDirectory()).filter(hasKey);
  const recipes = ofRecipes.length === 0 ? '' : readProjectRecipes();
  const isOfProject = (directory: string): boolean => {
    const fingerprint = readIfPossible(path.join(directory, fingerprintFile)).trim();
    return fingerprint !== '' && recipes.includes(fingerprint);
  };
  return [...new Set(['keys', ...ofRecipes.filter(isOfProject), personalDirectory(), ...ofRecipes])].filter(
    hasKey,
  );
}

/** Returns the first of `operatorDirectories`, or else the personal directory. */
export function operatorDirectory(): string {
  return operatorDirectories()[0] ?? personalDirectory();
}

/** Returns the directory that has the private half of one of these keys. Default: `operatorDirectory`. */
export function directoryOfOperators(publicKeys: readonly string[]): string {
  const isNamed = (directory: string): boolean =>
    publicKeys.includes(readIfPossible(path.join(directory, operatorPublicFile)).trim());
  return operatorDirectories().find(isNamed) ?? operatorDirectory();
}

function readProjectRecipes(): string {
  return readdirSync('.')
    .filter((name) => /\.ya?ml$/.test(name))
    .map(readIfPossible)
    .join('\n');
}

/** These files only decide which key is tried first, so an unreadable one counts as empty. */
function readIfPossible(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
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
