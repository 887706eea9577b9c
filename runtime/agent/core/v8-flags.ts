/** Sets V8's flags for speed while the node is busy. An idle node keeps the defaults, which save memory. */
import { setFlagsFromString } from 'node:v8';
import { isBusyDuring, waitInBackground } from '../allocation.ts';

export const flags = [
  // By itself (0), V8 lets a small heap grow by a tenth between two full collections. Under load, the threads
  // would then collect every few seconds, and each collection delays the writes of the whole cluster.
  { name: '--heap-growing-percent', idle: 0, busy: 100, lasting: 100 },
  // Most functions run once for a request. By default, they would stay slow for thousands of requests.
  // Compiling them earlier takes three times the compiler's CPU time, which a short burst does not win back.
  { name: '--invocation-count-for-turbofan', idle: 3_000, busy: 3_000, lasting: 700 },
] as const;

/**
 * If the objects from one place in the code survive a collection, as in a long list, V8 would create all
 * later ones in the old generation. There they would keep the buffers of finished requests alive.
 */
export const withoutPretenuring = '--no-allocation-site-pretenuring';

/** The start is no load, and is quicker with V8's defaults (`../start-flags.ts`). */
const startSeconds = 8;
const periodSeconds = 2;
/** A node counts as idle after this many periods without load. */
const calmPeriods = 30;
/** A load counts as lasting after this many busy periods. */
const lastingPeriods = 15;

type Load = 'idle' | 'busy' | 'lasting';

/** Returns the function to call at the end of each period. */
export function followLoad(onChange: (load: Load) => void): (wasBusy: boolean) => void {
  let calm = calmPeriods;
  let busy = 0;
  return (wasBusy) => {
    if (wasBusy) busy = calm >= calmPeriods ? 1 : busy + 1;
    if (wasBusy && busy === 1) onChange('busy');
    if (wasBusy && busy === lastingPeriods) onChange('lasting');
    calm = wasBusy ? 0 : calm + 1;
    if (calm === calmPeriods) onChange('idle');
  };
}

/** Call it once, in the core thread. The flags apply to all threads. */
export async function adaptV8Flags(): Promise<never> {
  await waitInBackground(startSeconds);
  setFlagsFromString(withoutPretenuring);
  const onPeriod = followLoad((load) => {
    for (const flag of flags) setFlagsFromString(`${flag.name}=${flag[load]}`);
  });
  for (;;) onPeriod(await isBusyDuring(periodSeconds));
}
