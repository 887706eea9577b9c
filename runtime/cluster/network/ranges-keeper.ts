/**
 * Keeps the cluster's ranges of addresses on one member, as the leader last reported them. They are saved on
 * disk, because a member must be able to run its pods and Services without the others.
 */

import path from 'node:path';
import type { BackgroundFiles } from '../../base/files/background-files.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import type { Log } from '../../base/logging/log.ts';
import { defineRecord } from '../../base/records/record.ts';
import { type ClusterRanges, clusterRangesSchema } from './ranges-record.ts';

export const savedRangesRecord = defineRecord({
  title: 'the saved ranges of addresses',
  place: { file: 'ranges.json' },
  version: 1,
  schema: clusterRangesSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export interface RangesKeeper {
  /** Null until the leader has chosen the range for Services, or has reported why it cannot choose one. */
  readonly latest: ClusterRanges | null;
  readonly hear: (ranges: ClusterRanges) => void;
}

/** @param onChange called at once if the ranges are known from disk, and after each change */
export function openRangesKeeper(
  dataDirectory: string,
  files: Pick<BackgroundFiles, 'write'>,
  log: Log,
  onChange: (ranges: ClusterRanges) => void,
): RangesKeeper {
  const file = path.join(dataDirectory, 'ranges.json');
  let latest = savedRangesRecord.decode(readTextIfPresent(file));
  if (latest !== null) onChange(latest);
  return {
    get latest() {
      return latest;
    },
    hear: (ranges) => {
      // Without ranges and without a problem, the leader has not decided yet.
      if (ranges.services === null && ranges.problem === '') return;
      const text = savedRangesRecord.encode(ranges);
      if (latest !== null && text === savedRangesRecord.encode(latest)) return;
      latest = ranges;
      onChange(ranges);
      files.write(file, text).catch((error: unknown) => {
        // The disk may be full. After a restart, the leader reports the ranges again.
        log.warn(`The cluster’s ranges of addresses could not be saved: ${(error as Error).message}`);
      });
    },
  };
}
