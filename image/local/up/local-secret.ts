/**
 * The enrolment secret of a user's local clusters. It outlasts `trivet down`, so that the next cluster can
 * decrypt the Secrets in a backup. A recipe's secret would not do, because those of the examples are public.
 */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { readTextIfPresent, writeFileDurably } from '../../../runtime/base/files/durable.ts';

export const newSecret = (): string => randomBytes(16).toString('hex');

/** The directory must exist, and the caller must hold the lock of the clusters. */
export function provideLocalSecret(directory: string): string {
  const file = path.join(directory, 'local-secret');
  const stored = readTextIfPresent(file) ?? '';
  if (/^[\da-f]{32}$/.test(stored)) return stored;
  const secret = newSecret();
  writeFileDurably(file, secret);
  return secret;
}
