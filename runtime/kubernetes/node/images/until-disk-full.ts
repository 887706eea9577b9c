/** Ends pulls on a full disk, because containerd may write into the datastore's reserve. */
import { type Clock, pause } from '../../../base/clock.ts';
import { readDiskSpace } from '../../../base/files/disk-space.ts';

const checkMilliseconds = 250;

/** Returns a signal that is aborted, with a sentence as its reason, if the disk is full before `done`. */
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
