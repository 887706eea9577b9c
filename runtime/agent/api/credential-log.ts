/**
 * Logs why the Kubernetes API refuses a credential, for example because a certificate has expired. The client
 * only gets the status 401, so this log is the only place with the reason.
 */

import { monotonicNow } from '../../base/host/time.ts';
import { plainAddress } from '../../base/ip-address.ts';
import type { Log } from '../../base/logging/log.ts';
import type { Access } from '../../kubernetes/apiserver/http/api-server.ts';

/** Each reason is logged at most once in this interval. */
const repeatMilliseconds = 60_000;
/**
 * At most this many reasons are logged in `repeatMilliseconds`, because anybody can cause many different
 * reasons.
 */
const maxReasons = 20;
const maxReasonCharacters = 300;

/**
 * Returns a function that calls `authenticate`, and logs the reason if a credential is refused. The reasons
 * contain names, but no tokens or keys.
 * @param now returns monotonic milliseconds
 */
export function logRefusedCredentials(
  authenticate: Access['authenticate'],
  log: Log,
  now: () => number = () => monotonicNow(),
): Access['authenticate'] {
  const logged = new Map<string, number>();
  return async (request) => {
    const identity = await authenticate(request);
    if (identity.kind !== 'refused') return identity;
    for (const [key, atMilliseconds] of logged)
      if (now() - atMilliseconds >= repeatMilliseconds) logged.delete(key);
    const reason = identity.why.slice(0, maxReasonCharacters);
    // Reasons that differ only in numbers, such as times, count as the same.
    const key = reason.replace(/\d+/g, '0');
    if (logged.has(key) || logged.size >= maxReasons) return identity;
    logged.set(key, now());
    log.warn(
      { address: plainAddress(request.remoteAddress ?? '') || null, reason },
      'the Kubernetes API refused a credential',
    );
    return identity;
  };
}
