/** Explains why a download has failed. No message has a password or a query. Pure. */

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

/**
 * Reads the header `Retry-After` (RFC 9110, 10.2.3). A date is compared with the server's own `Date`, because
 * this machine's clock may be wrong.
 */
export function retryMillisecondsOf(retryAfter = '', date = ''): number {
  const seconds = /^\d+$/.test(retryAfter)
    ? Number(retryAfter)
    : (Date.parse(retryAfter) - Date.parse(date)) / 1_000;
  return seconds > 0 ? Math.min(seconds, maxRetrySeconds) * 1_000 : 0;
}

/** Leaves out the password and the query, which can contain a token. */
export function showUrl({ origin, pathname }: URL): string {
  return origin + pathname;
}

export function connectionError({ origin }: URL, error: NodeJS.ErrnoException): DownloadError {
  // Prefer the code, and keep no cause, because the message of a proxy's error contains the proxy's password.
  const reason = error.code ?? error.message;
  return new DownloadError(`The connection to ${origin} fails (${reason}): ${adviceFor(reason)}.`);
}

function adviceFor(reason: string): string {
  if (/CERT_(NOT_YET_VALID|HAS_EXPIRED)/.test(reason))
    return 'check this machine’s clock and the dates of the server’s certificate';
  if (/CERT|UNABLE_TO_VERIFY/.test(reason))
    return 'check the server’s certificate, or add its authority to "certificates" in the recipe';
  return reason.includes('PROXY') ? 'check the machine’s proxy' : 'check the URL and the network';
}
