/**
 * Remembers failed attempts to get a certificate, and spaces them so that ACME's rate limits are kept. Pure.
 */
import { messageOf } from '../../base/message-of.ts';
import { AcmeError } from './acme/transport.ts';

export interface Failure {
  readonly count: number;
  readonly message: string;
  /** On the monotonic clock. */
  readonly retryMilliseconds: number;
}

const minute = 60_000;

/**
 * A refusal is repeated after 1, 4, 16, 64 and then every 256 minutes, because servers allow five failures an
 * hour. Other failures cost nothing, so a network that returns is noticed within ten minutes.
 */
export function nextFailure(before: Failure | undefined, error: unknown, nowMilliseconds: number): Failure {
  const count = (before?.count ?? 0) + 1;
  const growth = 4 ** (Math.min(count, 5) - 1);
  const wait =
    error instanceof AcmeError && error.code !== 'unreachable'
      ? Math.max(growth * minute, Math.min(error.waitMilliseconds, 24 * 60 * minute))
      : Math.min(growth * 3_000, 10 * minute);
  return { count, message: messageOf(error), retryMilliseconds: nowMilliseconds + wait };
}
