/**
 * Tells whether a thread is busy by the memory that it allocates. Unlike the processor time, this figure does
 * not depend on the speed of the machine.
 *
 * The figure is an estimate from the number of collections. Node's `GCProfiler` would be exact, but a stopped
 * profiler keeps recording until the next full collection. So memory and pauses would grow with each call.
 */
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';

/** The core thread of an idle leader allocates a quarter of this. */
const busyBytesPerSecond = 2 * 1024 * 1024;
/** V8 collects the young generation when at least this share of it is used. */
const collectedShare = 0.8;

/** Observes the calling thread for this time. */
export async function isBusyDuring(seconds: number): Promise<boolean> {
  let collections = 0;
  const count = (entries: readonly object[]): void => {
    collections += entries.filter(isDueCollection).length;
  };
  const observer = new PerformanceObserver((list) => count(list.getEntries()));
  observer.observe({ type: 'gc' });
  const before = readYoungGeneration();
  await waitInBackground(seconds);
  const after = readYoungGeneration();
  // Node reports a collection at the end of the event loop's turn.
  await nextTurn();
  count(observer.takeRecords());
  observer.disconnect();
  const collected = collections * collectedShare * Math.min(before.capacity, after.capacity);
  return collected + after.used - before.used > busyBytesPerSecond * seconds;
}

function isDueCollection(entry: object): boolean {
  const { kind, flags } = (entry as { detail: { kind: number; flags: number } }).detail;
  return (
    kind === constants.NODE_PERFORMANCE_GC_MINOR && !(flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED)
  );
}

function readYoungGeneration(): { readonly used: number; readonly capacity: number } {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')!;
  return { used: space.space_used_size, capacity: space.space_used_size + space.space_available_size };
}

/** Waits without keeping a stopped agent from exiting. */
export function waitInBackground(seconds: number): Promise<void> {
  return sleep(seconds * 1000, undefined, { ref: false });
}
