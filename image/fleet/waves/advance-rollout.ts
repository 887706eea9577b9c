/** Runs one step of a rollout in the directory of an update source. It writes only the channel's index. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { type ChannelIndex, indexPath } from '../../../runtime/machine/updates/source/channel-index.ts';
import type { WaveRollout } from '../../../runtime/machine/updates/source/wave-rollout.ts';
import { BuildError } from '../../base/build-error.ts';
import { lockDirectory } from '../../base/process/directory-lock.ts';
import type { SourceKeys } from '../../builder/signing/source-keys.ts';
import type { Readings } from '../reports/read-reports.ts';
import { readIndexes } from '../source/read-indexes.ts';
import { signIndex } from '../source/sign-index.ts';
import { requireSameRoots, writeIndex } from '../source/source-directory.ts';
import type { WaveObservation } from './count-waves.ts';
import { observeSites } from './observe-sites.ts';
import { entriesOf, type RolloutRequest, stepRollout } from './step-rollout.ts';

export interface AdvanceOptions {
  readonly directory: string;
  readonly channel: string;
  readonly keys: SourceKeys;
  readonly isDryRun: boolean;
  readonly read: () => Promise<Readings>;
  /** Prints a sentence for the user. */
  readonly say: (text: string) => void;
}

export interface Advance {
  readonly index: ChannelIndex;
  readonly rollout: WaveRollout;
  readonly isChanged: boolean;
  /** Null after `--pause`, which reads no reports so that it works while the bucket is down. */
  readonly observation: WaveObservation | null;
}

/** @throws `BuildError`. The index is then unchanged. */
export async function advanceRollout(request: RolloutRequest, options: AdvanceOptions): Promise<Advance> {
  const { directory, channel, keys, say } = options;
  const file = path.join(directory, indexPath(channel));
  if (!existsSync(file))
    throw new BuildError(
      'publish',
      `${file} does not exist. Name the directory of trivet publish with --source, or another --channel.`,
    );
  using _lock = await lockDirectory(directory, () =>
    say(`waiting for another command that uses ${directory}`),
  );
  requireSameRoots(directory, keys.roots);
  const published = readIndexes(directory, keys.roots).get(channel);
  if (!published?.isCurrent)
    throw new BuildError(
      'publish',
      `${file} is signed with a replaced key. First run: trivet publish ${directory}`,
    );
  const observation =
    request.action === 'pause' ? null : await observe(published.index, request.version, options);
  const { index, rollout } = stepRollout(
    published.index,
    request,
    observation ?? { sites: [], unreadCount: 0, nowMilliseconds: Date.now() },
  );
  const isChanged = index !== published.index;
  if (isChanged && !options.isDryRun) writeIndex(directory, channel, signIndex(index, keys));
  return { index, rollout, isChanged, observation };
}

async function observe(
  index: ChannelIndex,
  version: string,
  { read, say }: AdvanceOptions,
): Promise<WaveObservation> {
  // Refuse a mistyped version before thousands of reports are downloaded.
  entriesOf(index, version);
  const readings = await read();
  if (readings.clockProblem !== null) throw new BuildError('publish', readings.clockProblem);
  for (const warning of readings.warnings) say(warning);
  return observeSites(readings, index, version);
}
