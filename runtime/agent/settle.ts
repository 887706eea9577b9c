/**
 * Frees the memory that the agent needed only for its start. V8 collects garbage only when a program
 * allocates memory, which an idle node hardly does. Without a forced collection, source texts and compiled
 * code would stay in memory for days.
 */
import { performance } from 'node:perf_hooks';
import { collectGarbage } from '../base/collect-garbage.ts';
import { isBusyDuring, waitInBackground } from './allocation.ts';

/**
 * The pause before the first garbage collection, and the pause between the first and the second one. By the
 * second collection, a blank machine has usually formed its cluster.
 */
const delaysSeconds = [20, 180];
const observedSeconds = 10;
const maxIdleUtilization = 1 / 3;

/**
 * Observes the calling thread. On a slow or crowded processor, it allocates little although it works all the
 * time, and that is where a collection takes longest. So the utilization of its event loop counts too.
 */
export async function isOccupiedDuring(seconds: number): Promise<boolean> {
  const before = performance.eventLoopUtilization();
  if (await isBusyDuring(seconds)) return true;
  return performance.eventLoopUtilization(before).utilization > maxIdleUtilization;
}

const thisThread = {
  wait: waitInBackground,
  isBusyDuring: isOccupiedDuring,
  // This kind of collection also frees compiled code that has not run recently.
  collect: (): void => collectGarbage({ type: 'major', flavor: 'last-resort' }),
};

/** Call it once in each thread after its start. */
export async function settleAfterStart(thread = thisThread): Promise<void> {
  for (const seconds of delaysSeconds) {
    await thread.wait(seconds - observedSeconds);
    // The collection would delay a busy thread's requests, and free code that the thread soon compiles again.
    for (let isBusy = true; isBusy;) isBusy = await thread.isBusyDuring(observedSeconds);
    thread.collect();
  }
}

/** A busy thread would soon need the pages again, so it trims only after this many periods. */
const maxBusyPeriods = 6;

/**
 * Regularly returns malloc's free pages, which the buffers of requests and V8's compilers leave behind. Call
 * it in one thread. The static executable and local nodes have the native function for this
 * (image/builder/binary/static/glue/memory.c).
 */
export async function keepMallocTrimmed(
  trim = (globalThis as { trimMalloc?: () => void }).trimMalloc,
  isBusy = isBusyDuring,
): Promise<void> {
  while (trim) {
    for (let period = 0; period < maxBusyPeriods; period += 1) if (!(await isBusy(observedSeconds))) break;
    trim();
  }
}
