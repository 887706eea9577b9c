/** Reads the header `Retry-After` (RFC 9110, 10.2.3). */
import type { IncomingHttpHeaders } from 'node:http';
import { dateNow } from '../host/time.ts';

/** Returns null without a valid header. A date counts from the server's time, because ours may be wrong. */
export function retryAfterMilliseconds({
  'retry-after': text = '',
  date = '',
}: IncomingHttpHeaders): number | null {
  if (/^\d+$/.test(text)) return Number(text) * 1000;
  const wait = Date.parse(text) - (Date.parse(date) || dateNow());
  return Number.isNaN(wait) ? null : Math.max(0, wait);
}
