/**
 * Reads the options that name a repository, and gets its password. The operator's key stays on this computer.
 */

import { readFileSync } from 'node:fs';
import type { AdminClient } from '../../admin/client.ts';
import { messageOf } from '../../base/message-of.ts';
import { openAsOperator } from '../../cluster/backup/operator-copies.ts';
import { type Repository, repositorySchema } from '../../cluster/backup/repository.ts';
import { operatorDirectory } from '../../cluster/operator/key-directories.ts';
import { readOperatorKey } from '../../cluster/operator/operator-key.ts';
import {
  normaliseRepository,
  parseDisk,
  validateRepository,
} from '../../components/backup/addon/declaration.ts';
import { decodeText } from '../../config/decode-text.ts';
import { readAwsProfile } from '../aws-profile.ts';
import type { Input } from '../words/command.ts';
import { CommandError, usageError } from '../words/command-error.ts';
import { noLimit } from './connection.ts';
import { findOperatorKeys } from './operator-keys.ts';

/** Returns null without `--from`. */
export function repositoryOf(input: Input, environment = process.env): Repository | null {
  const from = input.text('from');
  const [password, ca] = [readSecret(input, 'passwordFile'), readOption(input, 'caFile')];
  if (from === undefined) return null;
  const disk = parseDisk(from.startsWith('/') ? `here:${from}` : from);
  if (disk !== null) return repositorySchema.parse({ address: `:${disk.directory}`, password });
  const address = normaliseRepository(from);
  const problem = validateRepository(address);
  if (problem !== null) throw usageError(`--from ${problem}.`);
  // The key goes to the node, so the default profile is not used unasked.
  const profile =
    environment.AWS_PROFILE && !environment.AWS_ACCESS_KEY_ID ? readAwsProfile(environment) : null;
  if (profile?.token)
    throw usageError('The key of AWS_PROFILE is temporary: use a profile with a lasting key for backups.');
  const {
    AWS_ACCESS_KEY_ID: accessKeyId = profile?.id,
    AWS_SECRET_ACCESS_KEY: secretAccessKey = profile?.secret,
    AWS_DEFAULT_REGION: region,
  } = environment;
  if (!accessKeyId || !secretAccessKey)
    throw usageError('Set the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the bucket’s key.');
  return repositorySchema.parse({ address, password, ca, accessKeyId, secretAccessKey, region });
}

export async function withPassword(
  client: AdminClient,
  repository: Repository,
  input: Input,
): Promise<Repository> {
  if (repository.password !== '') return repository;
  const copies = await client.request('restore.keys', { repository }, noLimit);
  return { ...repository, password: openCopies(copies, input) };
}

/** Returns the password from the copy for this operator. */
export function openCopies(copies: readonly string[], input: Input): string {
  for (const privateKey of findOperatorKeys(input)) {
    const password = openAsOperator(copies, privateKey);
    if (password !== null) return password;
  }
  const { file } = readOperatorKey(input.text('keys') ?? operatorDirectory());
  throw new CommandError(
    `${file} does not open these backups: use the key of one of the site’s operators, or --password-file.`,
  );
}

export function readOption(input: Input, name: string): string {
  const file = input.text(name);
  return file === undefined ? '' : readGivenFile(file);
}

/** Takes any bytes as UTF-8, because existing backups were encrypted with the result. */
export function readSecret(input: Input, name: string): string {
  const file = input.text(name);
  return file === undefined ? '' : readGivenFile(file, (bytes) => bytes.toString('utf8'));
}

export function readGivenFile(file: string, decode = decodeSaved): string {
  try {
    const text = decode(readFileSync(file)).trim();
    if (text === '') throw new Error('it is empty');
    return text;
  } catch (error) {
    throw usageError(`${file} cannot be used: ${messageOf(error)}.`);
  }
}

function decodeSaved(bytes: Buffer): string {
  const decoded = decodeText(bytes);
  if (decoded.kind === 'text') return decoded.text;
  throw new Error(decoded.problem);
}
