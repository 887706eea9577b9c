/**
 * Keeps the cluster's ranges of addresses on one member, as the leader last reported them. They are saved on
 * disk, because a member must be able to run its pods and Services without the others.
 */
import path from 'node:path';
import { usualRanges } from '../../base/cluster-network.ts';
import type { BackgroundFiles } from '../../base/files/background-files.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import type { Log } from '../../base/logging/log.ts';
import { parseJson } from '../members/roster.ts';
import { type ClusterRanges, clusterRangesSchema } from './ranges-record.ts';

export interface RangesKeeper {
  /** Null until the leader has chosen the range for Services, or has reported why it cannot choose one. */
  readonly latest: ClusterRanges | null;
  /** @param ranges undefined if the leader runs an earlier version that does not send ranges */
  readonly hear: (ranges: ClusterRanges | undefined) => void;
}

/** The ranges in a cluster whose leader has an earlier version. */
const underEarlierVersion: ClusterRanges = {
  pods: null,
  services: usualRanges.services,
  isShared: false,
  problem:
    'The cluster has no addresses for pods yet, because its leader runs an earlier version: update all machines.',
};

/** @param onChange called at once if the ranges are known from disk, and after each change */
export function openRangesKeeper(
  dataDirectory: string,
  files: Pick<BackgroundFiles, 'write'>,
  log: Log,
  onChange: (ranges: ClusterRanges) => void,
): RangesKeeper {
  const file = path.join(dataDirectory, 'ranges.json');
  let latest = readSaved(file);
  if (latest !== null) onChange(latest);
  return {
    get latest() {
      return latest;
    },
    hear: (told) => {
      // During an update, a node with an earlier version can become leader again for a while. The ranges stay
      // the same.
      if (told === undefined && latest !== null) return;
      const ranges = told ?? underEarlierVersion;
      // Without ranges and without a problem, the leader has not decided yet.
      if (ranges.services === null && ranges.problem === '') return;
      const text = JSON.stringify(ranges);
      if (text === JSON.stringify(latest)) return;
      latest = ranges;
      onChange(ranges);
      files.write(file, text).catch((error: unknown) => {
        // The disk may be full. After a restart, the leader reports the ranges again.
        log.warn(`The cluster’s ranges of addresses could not be saved: ${(error as Error).message}`);
      });
    },
  };
}

/** Returns null if the file is missing or damaged. */
function readSaved(file: string): ClusterRanges | null {
  const text = readTextIfPresent(file);
  const parsed = clusterRangesSchema.safeParse(text === null ? null : parseJson(Buffer.from(text)));
  return parsed.success ? parsed.data : null;
}
