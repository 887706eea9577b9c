/**
 * Tells whether a thread is busy by the memory that it allocates. Unlike the processor time, this figure does
 * not depend on the speed of the machine.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { GCProfiler, getHeapStatistics } from 'node:v8';

/** The core thread of an idle leader allocates a quarter of this. */
const busyBytesPerSecond = 2 * 1024 * 1024;

/** Observes the calling thread for this time. */
export async function isBusyDuring(seconds: number): Promise<boolean> {
  const profiler = new GCProfiler();
  const usedBefore = getHeapStatistics().used_heap_size;
  profiler.start();
  await waitInBackground(seconds);
  let allocated = getHeapStatistics().used_heap_size - usedBefore;
  for (const { beforeGC, afterGC } of profiler.stop().statistics)
    allocated += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
  return allocated > busyBytesPerSecond * seconds;
}

/** Waits without keeping a stopped agent from exiting. */
export function waitInBackground(seconds: number): Promise<void> {
  return sleep(seconds * 1000, undefined, { ref: false });
}
