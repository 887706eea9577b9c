/** Reports the progress of a running pull, and notices when it stalls. */
import { type Clock, pause } from '../../../base/clock.ts';
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import type { PullProgress } from '../engine/pull-progress.ts';
import type { PodEvent } from '../events.ts';

export interface WatchedPull {
  readonly image: string;
  readonly measure: () => Promise<PullProgress>;
  readonly tell: (event: PodEvent) => void;
  /** Called repeatedly while the pull makes no progress. */
  readonly onStall: (progress: PullProgress) => void;
  readonly clock: Clock;
  /** Aborted when the pull has ended. */
  readonly signal: AbortSignal;
}

const stepSeconds = 5;
const stallSeconds = 20;
/** The pause between reports doubles up to this limit, because a pod can have only a few events in a row. */
const maxReportSeconds = 600;

const checkMilliseconds = 250;

export async function watchPull({
  image,
  measure,
  tell,
  onStall,
  clock,
  signal,
}: WatchedPull): Promise<void> {
  let last: PullProgress = { bytes: 0, isDownloading: true };
  let [changedAt, reportAt, hasWarned] = [0, stepSeconds, false];
  for (let seconds = stepSeconds; ; seconds += stepSeconds) {
    await pause(clock, stepSeconds * 1000, signal);
    const now = signal.aborted ? last : await measure().catch(() => last);
    if (signal.aborted) return;
    if (now.bytes !== last.bytes) changedAt = seconds;
    last = now;
    const size = `${(now.bytes / 1e6).toFixed(1)} MB`;
    const isStalled = seconds - changedAt >= stallSeconds;
    if (isStalled) onStall(now);
    if (isStalled && now.isDownloading) {
      const message = `Pulling image "${image}" has stalled at ${size}: no data for ${stallSeconds}s. Other images are pulled meanwhile`;
      if (!hasWarned) tell({ type: 'Warning', reason: 'PullStalled', message });
      hasWarned = true;
    } else if (seconds >= reportAt) {
      const message = `Pulling image "${image}": ${size} after ${seconds}s${now.isDownloading ? '' : ', unpacking'}`;
      tell({ type: 'Normal', reason: 'PullProgress', message });
      reportAt = seconds + Math.min(seconds + 2 * stepSeconds, maxReportSeconds);
    }
  }
}

/** A container that could restart from its last image waits this long for data. */
export const patienceSeconds = 10;

/** Resolves to true when no data has come for `patienceSeconds`; to false when the pull has ended. */
export async function isSilent({
  measure,
  clock,
  signal,
}: Pick<WatchedPull, 'measure' | 'clock' | 'signal'>): Promise<boolean> {
  for (let bytes = 0; ;) {
    await pause(clock, patienceSeconds * 1000, signal);
    const now = signal.aborted ? null : await measure().catch(() => null);
    if (signal.aborted) return false;
    if (now?.bytes === bytes && (now.isDownloading || bytes === 0)) return true;
    bytes = now?.bytes ?? bytes;
  }
}

/**
 * Ends pulls on a full disk, because containerd may write into the datastore's reserve. Returns a signal that
 * is aborted, with a sentence as its reason, if the disk is full before `done`.
 */
export function untilDiskFull(isFull: () => boolean, clock: Clock, done: AbortSignal): AbortSignal {
  const full = new AbortController();
  const watch = async (): Promise<void> => {
    while (!done.aborted && !isFull()) await pause(clock, checkMilliseconds, done);
    if (!done.aborted) full.abort('the node\'s disk is full: its "trivet status" says what fills it');
  };
  // If the disk cannot be measured, the pull continues.
  watch().catch(() => {});
  return full.signal;
}

export function isFullForPods(directory: string): boolean {
  const { freeBytes, reservedBytes } = readDiskSpace(directory);
  return freeBytes === reservedBytes;
}
