/**
 * Divides the disk between the parts of the datastore, so that a small disk is sufficient and a large one is
 * used well. Pure.
 *
 * The log, the write-ahead log of the state, the database, one copy of the database (for a backup or a
 * follower) and the reserve together fit on every disk of 100 MiB or more.
 */

export interface DiskBudget {
  /** Size preallocated for each segment of the log. */
  readonly segmentBytes: number;
  /** Size of the log's entries at which the log is compacted. */
  readonly logBytes: number;
  /** Size of the state's write-ahead log at which a checkpoint starts. */
  readonly writeAheadBytes: number;
  /** Size of the database above which writes are refused. */
  readonly databaseBytes: number;
  /** With less free space than this, commands that make the data larger are refused. */
  readonly reserveBytes: number;
}

const mebibyte = 1024 * 1024;

export function planDiskBudget(diskBytes: number): DiskBudget {
  return {
    segmentBytes: share(diskBytes, 64, 2, 8),
    logBytes: share(diskBytes, 16, 4, 32),
    writeAheadBytes: share(diskBytes, 32, 2, 64),
    databaseBytes: Math.floor((diskBytes * 0.35) / mebibyte) * mebibyte,
    reserveBytes: share(diskBytes, 12, 8, 16),
  };
}

/** Returns 1/`part` of the disk in bytes, rounded down to whole mebibytes and kept within the limits. */
function share(diskBytes: number, part: number, minMebibytes: number, maxMebibytes: number): number {
  const mebibytes = Math.floor(diskBytes / part / mebibyte);
  return Math.min(maxMebibytes, Math.max(minMebibytes, mebibytes)) * mebibyte;
}
