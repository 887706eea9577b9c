/**
 * Counts the buffers of logs, commands, forwarded ports and proxies. They have a limit for each connection,
 * and are charged to the budget of all connections (`peer-budget.ts`).
 */
import { ApiError } from '../../api/status.ts';
import type { Account } from './peer-budget.ts';

/** Enough for a log on each stream of HTTP/2, and less than the smallest budget. */
const maxConnectionBytes = 56 * 1024 * 1024;

export interface RequestMemory {
  /** See `HttpRequest.hold`. */
  readonly hold: (bytes: number) => void;
  /** Gives everything back. Later calls of `hold` are ignored. */
  readonly release: () => void;
}

/** Returns a function to call for each request of a connection. */
export function heldMemory(account: Account): () => RequestMemory {
  let totalBytes = 0;
  return () => {
    let ownBytes = 0;
    let isReleased = false;
    const hold = (bytes: number): void => {
      if (isReleased || bytes === 0) return;
      if (totalBytes + bytes > maxConnectionBytes) {
        const message =
          'the logs and proxied requests of this connection hold too much memory: end some of them';
        throw new ApiError('TooManyRequests', message, { retryAfterSeconds: 1 });
      }
      ownBytes += bytes;
      totalBytes += bytes;
      account.charge(bytes);
    };
    const release = (): void => {
      hold(-ownBytes);
      isReleased = true;
    };
    return { hold, release };
  };
}
