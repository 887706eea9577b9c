/**
 * Lets the heaps grow further between two full garbage collections while the node is busy. By itself, V8 lets
 * a small heap grow by a tenth. Under load, the threads would then collect every few seconds, and each
 * collection delays the writes of the whole cluster. An idle node keeps V8's default, which saves memory.
 */
import { setFlagsFromString } from 'node:v8';
import { isBusyDuring } from '../allocation.ts';

const periodSeconds = 2;
/** The growth returns to V8's default after this many periods without load. */
const calmPeriods = 30;
const busyPercent = 100;

/**
 * Returns the function to call at the end of each period.
 * @param setGrowth gets the growth in percent; 0 lets V8 decide
 */
export function growWhileBusy(setGrowth: (percent: number) => void): (wasBusy: boolean) => void {
  let calm = calmPeriods;
  return (wasBusy) => {
    if (wasBusy && calm >= calmPeriods) setGrowth(busyPercent);
    calm = wasBusy ? 0 : calm + 1;
    if (calm === calmPeriods) setGrowth(0);
  };
}

/** Call it once, in the core thread. The growth applies to all threads. */
export async function adaptHeapGrowth(): Promise<never> {
  const onPeriod = growWhileBusy((percent) => setFlagsFromString(`--heap-growing-percent=${percent}`));
  for (;;) onPeriod(await isBusyDuring(periodSeconds));
}
