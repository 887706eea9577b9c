/** Limits how long the work for a pod waits for a driver, so that the pod's events say what it waits for. */
import { pause } from '../../../base/clock.ts';
import { withTimeLimit } from '../../../base/within.ts';
import { VolumeNotReady } from '../volumes/volume-driver.ts';
import type { CsiOptions } from './options.ts';

const waitMilliseconds = 15_000;
const pollMilliseconds = 300;

/** Repeats `look` while it throws VolumeNotReady. */
export async function poll<T>({ clock, signal }: CsiOptions, look: () => Promise<T>): Promise<T> {
  const endMilliseconds = clock.now() + waitMilliseconds;
  while (true) {
    try {
      return await look();
    } catch (error) {
      if (!(error instanceof VolumeNotReady) || signal.aborted || clock.now() >= endMilliseconds) throw error;
    }
    await pause(clock, pollMilliseconds, signal);
  }
}

/** The work goes on after the limit. */
export function waitBriefly({ clock }: CsiOptions, work: Promise<void>, message: string): Promise<void> {
  return withTimeLimit(clock, waitMilliseconds, work, () => new VolumeNotReady(message));
}
