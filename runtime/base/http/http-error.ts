/** The failures of requests, and their remedies. No text here quotes a server, a path or a password. */
import { type IncomingMessage, STATUS_CODES } from 'node:http';
import { retryAfterMilliseconds } from './retry-after.ts';

/** Failures of sockets and of TLS are Node's own errors, which also have a `code`. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly code: 'ETIMEDOUT' | 'BAD_PROXY' | 'PROXY_FAILED' | 'BAD_REDIRECT' | 'BAD_RANGE';

  constructor(code: HttpError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** An answer with a status that the caller cannot use. */
export class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly status: number;
  /** From `Retry-After`. */
  readonly waitMilliseconds: number | null;

  constructor({ statusCode = 0, headers }: IncomingMessage, status = statusCode) {
    super(`${status} ${STATUS_CODES[status] ?? ''}`.trim());
    this.status = status;
    this.waitMilliseconds = retryAfterMilliseconds(headers);
  }
}

/** Returns '' for an error without a code. */
export function codeOf(error: unknown): string {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === 'string' ? code : '';
}

/** Says in a few words why a request has failed. */
export function reasonOf(error: unknown): string {
  if (error instanceof HttpError || error instanceof StatusError) return error.message;
  return codeOf(error) || 'invalid answer';
}

export interface Remedies {
  /** How the user makes this client trust a private authority. */
  readonly authority: string;
  readonly otherwise: string;
}

/** Returns the advice for a failed connection, to follow a colon. */
export function remedyOf(error: unknown, { authority, otherwise }: Remedies): string {
  const code = codeOf(error);
  if (code === 'BAD_PROXY') return 'set it to http://HOST:PORT, or name the server in NO_PROXY';
  if (code === 'PROXY_FAILED') return 'check the machine’s proxy, with its user and password';
  if (/^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/.test(code))
    return 'check this machine’s clock and the dates of the server’s certificate';
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return 'use a name that the server’s certificate has';
  return /CERT|UNABLE_TO_VERIFY/.test(code) ? authority : otherwise;
}
