/**
 * Limits the bytes that requests without a valid credential add to the audit log. Otherwise, anybody who
 * reaches the port could rotate all earlier events out. A token bucket. Pure.
 */
import type { AuditedRequest } from './event.ts';

/** The fraction of the whole log that such requests may fill at once, and again in each day. */
const share = 1 / 20;
const dayMilliseconds = 86_400_000;

/** A request that has reached an object is always logged, because somebody has given it that right. */
export function countsAsAnonymous({ asker, info }: AuditedRequest, code: number | null): boolean {
  const hasReachedObject = info.kind === 'resource' && code !== null && code < 300;
  return (asker.name === '' || asker.name === 'system:anonymous') && !hasReachedObject;
}

export class AnonymousShare {
  readonly #maxBytes: number;
  #usedBytes = 0;
  #atMilliseconds = 0;

  /** @param logBytes the size of all files of the log together */
  constructor(logBytes: number) {
    this.#maxBytes = logBytes * share;
  }

  /** Returns false if an event of this size must be dropped. */
  take(bytes: number, nowMilliseconds: number): boolean {
    const days = Math.max(0, nowMilliseconds - this.#atMilliseconds) / dayMilliseconds;
    this.#atMilliseconds = nowMilliseconds;
    this.#usedBytes = Math.max(0, this.#usedBytes - days * this.#maxBytes);
    if (this.#usedBytes + bytes > this.#maxBytes) return false;
    this.#usedBytes += bytes;
    return true;
  }
}
