/**
 * Computes how long a controller waits before it handles the key of an object again after a failure. The
 * delay doubles with each failure of the key. A token bucket limits the retries of all keys together.
 * (k8s.io/client-go/util/workqueue/default_rate_limiters.go) The caller passes the time, so this file needs
 * no clock.
 */
import { backoff } from '../../../base/backoff.ts';

const firstMilliseconds = 5;
const usualLongestMilliseconds = 1_000_000;
/** The number of retries, across all keys, that may run without a pause. After that, ten a second. */
const burst = 100;
const refillMilliseconds = 100;

/** @param maxMilliseconds the longest delay of a key, unless too many keys retry together */
export function retryDelays(maxMilliseconds = usualLongestMilliseconds) {
  const failures = new Map<string, number>();
  /** The time at which the bucket will be full again, unless more tokens are taken. */
  let fullAtMilliseconds = Number.NEGATIVE_INFINITY;
  return {
    /** @returns milliseconds to wait */
    next: (key: string, nowMilliseconds: number): number => {
      const count = failures.get(key) ?? 0;
      failures.set(key, count + 1);
      const own = backoff(count, { first: firstMilliseconds, max: maxMilliseconds });
      fullAtMilliseconds = Math.max(fullAtMilliseconds, nowMilliseconds) + refillMilliseconds;
      return Math.max(own, fullAtMilliseconds - nowMilliseconds - burst * refillMilliseconds);
    },
    /** Call this after a success, so that the next failure counts as the first. */
    forget: (key: string) => void failures.delete(key),
  };
}
