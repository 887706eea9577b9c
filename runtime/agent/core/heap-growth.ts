/**
 * Lets the heaps grow further between two full garbage collections while the node is busy. By itself, V8 lets
 * a small heap grow by a tenth. Under load, the core thread would then collect every few seconds, and each
 * collection delays the writes of the whole cluster. An idle node keeps V8's default, which saves memory.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { setFlagsFromString } from 'node:v8';
import type { Cancel, Clock } from '../../datastore/clock.ts';

/** After two full collections within this time, the node counts as busy until none follows for this long. */
const busyMilliseconds = 60_000;
const busyPercent = 100;

/**
 * Returns the function to call after each full collection.
 * @param setGrowth gets the growth in percent; 0 lets V8 decide
 */
export function growWhileBusy(after: Clock['after'], setGrowth: (percent: number) => void): () => void {
  let cancelCalm: Cancel | null = null;
  return () => {
    if (cancelCalm !== null) setGrowth(busyPercent);
    cancelCalm?.();
    cancelCalm = after(busyMilliseconds, () => {
      cancelCalm = null;
      setGrowth(0);
    });
  };
}

/** Call it once, in the core thread. The growth applies to all threads. */
export function adaptHeapGrowth(): void {
  const after: Clock['after'] = (milliseconds, callback) => {
    // With `unref`, the timer does not keep a stopped thread from ending.
    const timer = setTimeout(callback, milliseconds).unref();
    return () => clearTimeout(timer);
  };
  const onCollected = growWhileBusy(after, (percent) =>
    setFlagsFromString(`--heap-growing-percent=${percent}`),
  );
  new PerformanceObserver((list) => {
    if (list.getEntries().some(isCausedByGrowth)) onCollected();
  }).observe({ type: 'gc' });
}

/** False for the collections of young objects, and for those that `settle.ts` forces. */
function isCausedByGrowth(entry: PerformanceEntry): boolean {
  const { kind, flags } = (entry as PerformanceEntry & { detail: { kind: number; flags: number } }).detail;
  const forced =
    constants.NODE_PERFORMANCE_GC_FLAGS_FORCED | constants.NODE_PERFORMANCE_GC_FLAGS_ALL_AVAILABLE_GARBAGE;
  return kind === constants.NODE_PERFORMANCE_GC_MAJOR && (flags & forced) === 0;
}
