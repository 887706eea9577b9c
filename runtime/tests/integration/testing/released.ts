/**
 * Provides executables and data of released versions. Tests check
 * that the current version works with them.
 */

import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import type { Test } from 'tap';
import { releasedCommits, releasedExecutable, whyMissing } from '../../../../image/dev/released-versions.ts';
import { previousVersion } from '../../../base/previous-version.ts';
import { putMark } from '../../../cluster/previous-records.ts';
import { readStoppedState } from '../../../datastore/read-stopped.ts';
import { until } from '../../../testing/until.ts';
import { unpackFixture } from '../../fixtures/testing/archives.ts';

export const previousCommit = releasedCommits[previousVersion];

/**
 * Unpacks the executable of a release into a directory. If this machine lacks it, returns null and
 * reports a skipped test.
 */
export function unpackReleasedProgram(t: Test, commit: string, directory: string): string | null {
  const file = releasedExecutable(commit);
  const skip = whyMissing(file);
  if (skip) {
    t.pass(skip, { skip });
    return null;
  }
  const program = path.join(directory, `trivet-${commit}`);
  writeFileSync(program, zstdDecompressSync(readFileSync(file)));
  chmodSync(program, 0o755);
  return program;
}

/** Unpacks the data directory of a cluster member that ran the released version. */
export function unpackReleasedMember(commit: string, directory: string): void {
  unpackFixture(`members/${commit}`, directory);
}

/** A cluster of the previous version needs some seconds after its founding until it can be updated. */
export async function untilUpdatable(nodes: readonly { readonly dataDirectory: string }[]): Promise<void> {
  for (const { dataDirectory } of nodes)
    await until('the member has the mark of the previous release', async () => {
      using state = await readStoppedState(dataDirectory);
      return Boolean(state?.view.get(putMark.key));
    });
}
