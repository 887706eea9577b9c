/** Reads what an ACME server tells without an account: its URLs, its time, and when to renew (RFC 9773). */
import type { Clock } from '../../../base/clock.ts';
import { retryAfterMilliseconds } from '../../../base/http/retry-after.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { AcmeError, type Connection, send } from './transport.ts';

export interface Directory extends Connection {
  /** Returns '' if the server lacks this resource. */
  readonly urlOf: (name: 'newNonce' | 'newAccount' | 'newOrder' | 'renewalInfo') => string;
  /** The server's time, in milliseconds since 1970. The cluster's, if the server does not tell. */
  readonly now: () => number;
}

export interface RenewalWindow {
  /** Names the certificate (RFC 9773, 4.1). */
  readonly id: string;
  readonly start: number;
  readonly end: number;
  readonly askAgainMilliseconds: number | null;
}

/** Rejects with `AcmeError`. */
export async function readDirectory(
  connection: Connection,
  server: string,
  clock: Clock,
): Promise<Directory> {
  const { json, status, headers } = await send(connection, server);
  if (stringAt(json, 'newOrder') === '')
    throw new AcmeError(
      'unreachable',
      `The answer is not an ACME directory (HTTP status ${status}): check the setting acmeServer.`,
    );
  const offset = (Date.parse(headers.date ?? '') || clock.wallNow()) - clock.now();
  return {
    ...connection,
    urlOf: (name) => stringAt(json, name),
    now: () => Math.round(offset + clock.now()),
  };
}

/** Returns null after any failure, because the certificate's own dates then decide. */
export async function readRenewalWindow(directory: Directory, id: string): Promise<RenewalWindow | null> {
  const url = `${directory.urlOf('renewalInfo').replace(/\/$/, '')}/${id}`;
  const answer = await send(directory, url).catch(() => null);
  if (answer?.status !== 200) return null;
  const timeAt = (name: string): number => Date.parse(stringAt(answer.json, 'suggestedWindow', name));
  const [start, end] = [timeAt('start'), timeAt('end')];
  return start < end
    ? { id, start, end, askAgainMilliseconds: retryAfterMilliseconds(answer.headers) }
    : null;
}
