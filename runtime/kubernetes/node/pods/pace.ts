/**
 * Spreads the work for many pods over the turns of the event loop. The API shares the thread, and a new TLS
 * connection needs several turns. So it would wait for seconds if each turn had work for a hundred pods.
 */
import { setImmediate } from 'node:timers/promises';

/** Returns a function whose calls resolve in their order, one in each turn of the event loop. */
export function pacer(): () => Promise<void> {
  let last: Promise<void> = Promise.resolve();
  return () => {
    last = last.then(() => setImmediate());
    return last;
  };
}
