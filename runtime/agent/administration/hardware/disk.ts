/** Measures how long the datastore's disk takes to make a small write durable. */
import path from 'node:path';
import { open, rm } from '../../../base/host/async-files.ts';
import { monotonicNow } from '../../../base/host/time.ts';
import { within } from '../../../base/within.ts';
import { syncsPerElection } from '../../../datastore/election-timing.ts';
import { type Finding, judge } from './finding.ts';

const maxSyncs = 100;
const measuringMilliseconds = 3_000;
const silentMilliseconds = 8_000;

/** Requests share a measurement, so that a disk that hangs blocks only one thread. */
let measuring: Promise<readonly number[]> | null = null;

export async function checkDisk(directory: string, electionMilliseconds: number): Promise<Finding> {
  measuring ??= measureSyncs(path.join(directory, 'sync-test')).finally(() => {
    measuring = null;
  });
  try {
    const samples = await within(silentMilliseconds, measuring);
    if (samples === null) return judge('disk', 'it does not answer', 'replace it if this continues');
    return judgeSyncs(samples, electionMilliseconds);
  } catch (error) {
    return judge(
      'disk',
      `a write has failed with ${(error as NodeJS.ErrnoException).code}`,
      'see trivet status',
    );
  }
}

/** Like the datastore's election timing, this ignores the slowest sample. */
export function judgeSyncs(milliseconds: readonly number[], electionMilliseconds: number): Finding {
  const sorted = milliseconds.toSorted((one, other) => one - other);
  const median = sorted[(sorted.length - 1) >> 1]!;
  const slow = sorted.at(-2) ?? median;
  const limit = Math.floor(electionMilliseconds / syncsPerElection);
  const facts = `${sorted.length} syncs: median ${median.toFixed(1)} ms, second slowest ${slow.toFixed(1)} ms (the datastore needs at most ${limit} ms)`;
  return judge('disk', facts, slow > limit && 'writes and failovers take longer: use a faster disk');
}

async function measureSyncs(name: string): Promise<readonly number[]> {
  const file = await open(name, 'w', 0o600);
  try {
    // Without a name, the file also disappears if the power fails.
    await rm(name);
    const samples: number[] = [];
    const deadline = monotonicNow() + measuringMilliseconds;
    do {
      await file.write(Buffer.alloc(4096, 1));
      const start = monotonicNow();
      await file.datasync();
      samples.push(monotonicNow() - start);
    } while (samples.length < maxSyncs && monotonicNow() < deadline);
    return samples;
  } finally {
    await file.close();
  }
}
