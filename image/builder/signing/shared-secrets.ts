/** The two secrets in a directory of keys that machines know too: the update key and the enrolment secret. */
import { createHmac, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { writeFileDurably } from '../../../runtime/base/files/durable.ts';
import { fingerprintFile } from '../../../runtime/cluster/operator/key-directories.ts';
import { secretMinimumLength } from '../../../runtime/config/schema.ts';
import { keyFingerprintOf, updateKeySchema } from '../../../runtime/machine/updates/encryption.ts';
import { BuildError } from '../../base/build-error.ts';
import { readKeyFile, readPrivateKey } from './key-files.ts';

export const [updateKeyFile, secretFile] = ['update.key', 'secret'];
const secretBytes = 16;

/**
 * Without `update.key`, the key is derived from `db.key`, as `update.key` itself was. So all copies of a
 * directory give the same key. Returns undefined if the directory has neither file.
 * @throws BuildError `keys`
 */
export async function readUpdateKey(directory: string): Promise<string | undefined> {
  const [file, origin] = [path.join(directory, updateKeyFile), path.join(directory, 'db.key')];
  if (existsSync(file)) return await readLine(file, (text) => updateKeySchema.safeParse(text).success);
  if (!existsSync(origin)) return undefined;
  const bytes = (await readPrivateKey(origin, 'rsa')).export({ type: 'pkcs1', format: 'der' });
  return createHmac('sha256', bytes).update('trivet update key').digest('hex');
}

/** @throws BuildError `keys` */
export async function readSecret(directory: string): Promise<string | undefined> {
  const file = path.join(directory, secretFile);
  if (!existsSync(file)) return undefined;
  return await readLine(file, (text) => text.length >= secretMinimumLength && /^[^\p{Cc}]+$/u.test(text));
}

/** Writes the two files and the fingerprint, unless the directory has them. It must have `db.key`. */
export async function addSharedSecrets(directory: string): Promise<void> {
  const updateKey = (await readUpdateKey(directory))!;
  const texts = {
    [updateKeyFile]: updateKey,
    [fingerprintFile]: keyFingerprintOf(updateKey),
    [secretFile]: randomBytes(secretBytes).toString('hex'),
  };
  for (const [name, text] of Object.entries(texts))
    if (!existsSync(path.join(directory, name))) writeFileDurably(path.join(directory, name), `${text}\n`);
}

async function readLine(file: string, isValid: (text: string) => boolean): Promise<string> {
  const text = (await readKeyFile(file)).trim();
  if (isValid(text)) return text;
  throw new BuildError('keys', `${file} is damaged. Take it from your backup of the keys.`);
}
