/** etcd's Lease service over a store. */

import { isOwnKey } from '../state-machine/own-key-cache.ts';
import { type Store, StoreError } from '../store.ts';
import type { HeaderSource } from './header.ts';
import { codec } from './messages.ts';
import { type Long, toLeaseId, toNumber } from './numbers.ts';
import { decodeSafely, type Service, type StreamCall, streaming, unary } from './rpc-methods.ts';
import { etcdText, GrpcError, grpcCode } from './status.ts';

const keepAliveRequests = codec('LeaseIdRequest');
const keepAliveResponses = codec('LeaseKeepAliveResponse');
const maxSeconds = 9_000_000_000;

export function leaseService(store: Store, headers: HeaderSource): Service {
  return [
    unary('Lease/LeaseGrant', 'LeaseGrantRequest', 'LeaseGrantResponse', async (request) => {
      const ttl = toNumber(request.ttl);
      if (ttl > maxSeconds) throw new GrpcError(grpcCode.outOfRange, etcdText.leaseTooLong);
      const id = toLeaseId(request.id);
      if (id === null) throw new GrpcError(grpcCode.invalidArgument, unusableId);
      // Like etcd, raise a TTL that is below the minimum.
      const granted = await store.grantLease(id, Math.max(1, ttl));
      return { header: await headers.newest(), id: granted.id, ttl: granted.seconds };
    }),
    unary('Lease/LeaseRevoke', 'LeaseIdRequest', 'HeaderResponse', async (request) => {
      const id = knownId(request.id);
      if (await holdsOwnKeys(store, id)) throw new GrpcError(grpcCode.notFound, etcdText.leaseNotFound);
      return { header: headers.header((await store.revokeLease(id)).revision) };
    }),
    unary('Lease/LeaseTimeToLive', 'LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse', async (request) => {
      const header = await headers.newest();
      const id = toLeaseId(request.id);
      if (id === null) return { header, id: request.id, ttl: -1 };
      const info = await store.lease(id, request.keys);
      return {
        header,
        id,
        ttl: info.remainingSeconds,
        grantedTtl: info.grantedSeconds,
        keys: info.keys.filter((key) => !isOwnKey(key)),
      };
    }),
    unary('Lease/LeaseLeases', 'EmptyRequest', 'LeaseLeasesResponse', async () => ({
      header: await headers.newest(),
      leases: (await store.leases()).map((id) => ({ id })),
    })),
    streaming('Lease/LeaseKeepAlive', keepAliveRequests.name, keepAliveResponses.name, (call) =>
      keepAlive(store, headers, call),
    ),
  ];
}

const unusableId = `etcdserver: the id of a lease must be between 1 and ${Number.MAX_SAFE_INTEGER}`;

function knownId(id: Long | number): number {
  const known = toLeaseId(id);
  if (known === null) throw new GrpcError(grpcCode.notFound, etcdText.leaseNotFound);
  return known;
}

/**
 * Whether some of the cluster's own keys are attached to this lease. Clients are not allowed to revoke such a
 * lease, because this would delete the keys.
 */
async function holdsOwnKeys(store: Store, id: number): Promise<boolean> {
  return (await store.lease(id, true)).keys.some(isOwnKey);
}

/** Sends one response for each request, in order. For a lease that does not exist, the TTL is 0. */
async function keepAlive(store: Store, headers: HeaderSource, call: StreamCall): Promise<void> {
  for await (const bytes of call.requests) {
    const { id } = decodeSafely(keepAliveRequests.decode, bytes);
    // Get the header before the renewal. Otherwise, the response could name a revision at which the lease was
    // already revoked.
    const header = await headers.newest();
    const known = toLeaseId(id);
    const ttl = known === null ? 0 : await secondsLeft(store, known);
    await call.send(keepAliveResponses.encodeFramed({ header, id, ttl }));
  }
}

async function secondsLeft(store: Store, id: number): Promise<number> {
  try {
    return await store.keepLeaseAlive(id);
  } catch (error) {
    if (error instanceof StoreError && error.code === 'leaseNotFound') return 0;
    throw error;
  }
}
