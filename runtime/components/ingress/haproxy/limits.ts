/** Derives the limits that HAProxy has only for all routes together. Pure. */
import type { Filter, Target } from '../routes/route.ts';
import { maxTimeoutMilliseconds, tunnelMilliseconds } from './filter-lines.ts';

/** Room for X-Forwarded-For and the other headers that every route adds. */
const usualReserveBytes = 2048;
/** Gateway API allows 16 values of 4 KiB in one list. A message with more added bytes may fail with 500. */
const maxReserveBytes = 72 * 1024;

/** Each busy connection takes a few buffers, so their reserve is only as large as a route needs. */
export function bufferLines(targets: readonly Target[], maxHeaderKilobytes: number): readonly string[] {
  const added = targets.reduce(
    (most, { filters }) =>
      Math.max(
        most,
        filters.reduce((sum, one) => sum + addedBytes(one), 0),
      ),
    0,
  );
  const reserve = Math.min(usualReserveBytes + Math.ceil(added / 1024) * 1024, maxReserveBytes);
  // HAProxy gives the reserve at most half of a buffer.
  return [
    `tune.bufsize ${Math.max(maxHeaderKilobytes * 1024, reserve) + reserve}`,
    `tune.maxrewrite ${reserve}`,
    'tune.http.maxhdr 256',
  ];
}

function addedBytes(filter: Filter): number {
  if (filter.kind === 'externalAuth') return 16 * 1024;
  if (filter.kind === 'clientCertificate') return filter.isPassedOn ? 6 * 1024 : 1024;
  return ['header', 'cors', 'affinity', 'rewrite'].includes(filter.kind)
    ? Buffer.byteLength(JSON.stringify(filter))
    : 0;
}

/** A stream of gRPC may be as silent as a WebSocket, unless its route has a timeout. */
export function withStreamTimeout(target: Target, timeoutSeconds: number): Target {
  if (!target.upstream?.protocol.startsWith('h2') || timeoutOf(target) > 0) return target;
  const milliseconds = Math.max(tunnelMilliseconds, timeoutSeconds * 1000);
  return { ...target, filters: [...target.filters, { kind: 'timeout', of: 'server', milliseconds }] };
}

/** A backend cannot change the visitor's timeout, which would cut a quiet stream in both directions. */
export function clientTimeoutMilliseconds(targets: readonly Target[], timeoutSeconds: number): number {
  const longest = targets.reduce((most, target) => Math.max(most, timeoutOf(target)), timeoutSeconds * 1000);
  return Math.min(longest, maxTimeoutMilliseconds);
}

function timeoutOf({ filters }: Target): number {
  return filters.filter((one) => one.kind === 'timeout').find(({ of }) => of === 'server')?.milliseconds ?? 0;
}
