/** Decides which logs are rotated, and which old files are removed. Pure. */

export interface LogFile {
  /**
   * The path to which the engine writes the log. A full (rotated) file has the same path with a number
   * appended, as in `0.log.1`.
   */
  readonly log: string;
  /** The number of a full file; null if the engine still writes into the file. */
  readonly number: number | null;
  readonly bytes: number;
  readonly modifiedMilliseconds: number;
}

export interface LogLimits {
  /** The maximum size of a file. Above it, the log continues in a new file. */
  readonly fileBytes: number;
  /** The maximum number of files for each run of a container. */
  readonly files: number;
  /** The maximum size of all logs of the node together. */
  readonly totalBytes: number;
}

export interface Rotation {
  /** The paths of the logs that must continue in a new file. */
  readonly full: readonly string[];
  readonly removed: readonly LogFile[];
}

const mebibyte = 1024 ** 2;

/**
 * Returns the limits for a disk of this size. On disks of 10 GB or more, the size limit of a log file is the
 * same as in upstream Kubernetes. All logs together may use 5 % of the disk.
 */
export function limitsFor(diskBytes: number): LogLimits {
  const fileBytes = Math.min(Math.max(diskBytes / 1000, mebibyte), 10 * mebibyte);
  return { fileBytes, files: 5, totalBytes: diskBytes / 20 };
}

/** Returns how often to measure the disk, so that a log of 100 MB/s is noticed before it does harm. */
export function watchMilliseconds({ totalBytes }: LogLimits, freeBytes: number): number {
  const bytesPerMillisecond = 100_000;
  return Math.max(250, Math.min(totalBytes, freeBytes / 4) / bytesPerMillisecond);
}

export function planRotation(files: readonly LogFile[], limits: LogLimits): Rotation {
  const current = files.filter(({ number }) => number === null);
  const tooLarge = current.filter(({ bytes }) => bytes > limits.fileBytes);
  const byLog = Map.groupBy(
    files.filter(({ number }) => number !== null),
    ({ log }) => log,
  );
  const tooMany = [...byLog].flatMap(([log, old]) => {
    const isGrowing = tooLarge.some((one) => one.log === log);
    const kept = limits.files - (isGrowing ? 2 : 1);
    return old.toSorted((a, b) => (b.number ?? 0) - (a.number ?? 0)).slice(kept);
  });
  // A flood must not push out the logs of other pods. Its file counts once it is rotated, and goes first.
  const isFlood = ({ bytes }: LogFile): boolean => bytes > 2 * limits.fileBytes;
  let excess = sizeOf(files) - sizeOf(current.filter(isFlood)) - sizeOf(tooMany) - limits.totalBytes;
  const takeUntilEnough = (candidates: readonly LogFile[]): readonly LogFile[] =>
    candidates.filter(({ bytes }) => {
      if (excess <= 0) return false;
      excess -= bytes;
      return true;
    });
  const left = files.filter((one) => one.number !== null && !tooMany.includes(one));
  const oldest = takeUntilEnough(
    left.toSorted(
      (a, b) => Number(isFlood(b)) - Number(isFlood(a)) || a.modifiedMilliseconds - b.modifiedMilliseconds,
    ),
  );
  // If removing the oldest files is not enough, rotate the largest logs. The next plan can then remove the
  // rotated files.
  const largest = takeUntilEnough(current.toSorted((a, b) => b.bytes - a.bytes));
  return {
    full: [...new Set([...tooLarge, ...largest].map(({ log }) => log))],
    removed: [...tooMany, ...oldest],
  };
}

function sizeOf(files: readonly LogFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
