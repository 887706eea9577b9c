/**
 * Leases for objects that expire, such as events. Up to `maxObjects` objects that are stored within a minute
 * share a lease, so that a busy cluster does not write a lease for each object.
 * (k8s.io/apiserver/pkg/storage/etcd3/lease_manager.go)
 */

import { monotonicNow } from '../../../base/host/time.ts';
import type { Store } from '../../../datastore/store.ts';

const sharedMilliseconds = 60_000;
/** Bounds the number of objects that are deleted together when a lease expires. */
const maxObjects = 1_000;

/**
 * @param seconds the minimum lifetime of an object
 * @returns a function that gives the id of the lease for one more object, or rejects with `StoreError`
 */
export function sharedLeases(store: Pick<Store, 'grantLease'>, seconds: number): () => Promise<number> {
  let current: { readonly id: Promise<number>; readonly until: number; objects: number } | null = null;
  return () => {
    const now = monotonicNow();
    if (current === null || now > current.until || current.objects >= maxObjects) {
      const id = store.grantLease(0, seconds + sharedMilliseconds / 1000).then((lease) => lease.id);
      const granted = { id, until: now + sharedMilliseconds, objects: 0 };
      current = granted;
      id.catch(() => {
        if (current === granted) current = null;
      });
    }
    current.objects += 1;
    return current.id;
  };
}
