/** Explains why a download has failed. No message has a password or a query. */
import type { IncomingHttpHeaders } from 'node:http';
import { reasonOf, remedyOf } from '../../base/http/http-error.ts';
import { retryAfterMilliseconds } from '../../base/http/retry-after.ts';

const maxRetrySeconds = 3_600;

/** The message says what has failed, and what to do. */
export class DownloadError extends Error {
  override readonly name = 'DownloadError';
  /** How long the server has asked the client to wait; 0 if it has not. */
  readonly retryMilliseconds: number;

  constructor(message: string, retryMilliseconds = 0) {
    super(message);
    this.retryMilliseconds = retryMilliseconds;
  }
}

/** Returns the pause that a server has asked for in this error, or in its cause. */
export function requestedPause(error: unknown): number {
  if (error instanceof DownloadError) return error.retryMilliseconds;
  return error instanceof Error ? requestedPause(error.cause) : 0;
}

/** Returns the pause that the server asks for, up to an hour. */
export function retryMillisecondsOf(headers: IncomingHttpHeaders): number {
  return Math.min(retryAfterMilliseconds(headers) ?? 0, maxRetrySeconds * 1_000);
}

/** Leaves out the password and the query, which can contain a token. */
export function showUrl({ origin, pathname }: URL): string {
  return origin + pathname;
}

/** @param whereToTrust where the user adds a private authority for this server */
export function connectionError(
  { origin }: URL,
  error: unknown,
  whereToTrust = '"certificates" in the recipe',
): DownloadError {
  const advice = remedyOf(error, {
    authority: `check the server’s certificate, or add its CA to ${whereToTrust}`,
    otherwise: 'check the URL and the network',
  });
  return new DownloadError(`The connection to ${origin} fails (${reasonOf(error)}): ${advice}.`);
}
