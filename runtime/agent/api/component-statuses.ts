/**
 * Serves `componentstatuses`, which show the state of three components: the store, the controllers, and the
 * scheduler with the controllers of workloads.
 */

import { monotonicNow, sleep } from '../../base/host/time.ts';
import type { ExclusiveLease } from '../../datastore/exclusive-lease.ts';
import { type ApiObject, decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import { serveComponentStatuses } from '../../kubernetes/apiserver/component-statuses/component-statuses.ts';
import { checkLease } from '../../kubernetes/apiserver/component-statuses/lease-check.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { storageKeyOf } from '../../kubernetes/apiserver/handlers/served-kind.ts';
import type { SpecialHandlers } from '../../kubernetes/apiserver/handlers/special.ts';
import type { Resource } from '../../kubernetes/apiserver/resources/resource.ts';

export interface ComponentsOptions {
  readonly kinds: Kinds;
  /** Rejects while the store does not answer. */
  readonly askStore: () => Promise<void>;
  /** The datastore leases that decide which node runs a component. */
  readonly claims: Readonly<Record<'controllers' | 'workloads', Pick<ExclusiveLease, 'isHeld'>>>;
  /** Whether the datastore leases decide which node runs a component. Otherwise, the Lease objects decide. */
  readonly usesClaims: () => boolean;
}

export function componentStatuses({
  kinds,
  askStore,
  claims,
  usesClaims,
}: ComponentsOptions): SpecialHandlers {
  const runs = (claim: Pick<ExclusiveLease, 'isHeld'>, name: string, work: string) => async () => {
    if (!usesClaims()) {
      const read = (): Promise<ApiObject | null> => readLease(kinds, name);
      return await checkLease({ name, work, read, nowMilliseconds: () => monotonicNow(), wait: sleep });
    }
    // The Lease object is renewed too rarely to show within seconds whether its holder still runs.
    if (!(await claim.isHeld()))
      throw new Error(`no node runs ${work} now: another one takes over in seconds`);
  };
  return {
    '/componentstatuses': serveComponentStatuses([
      // The controllers of workloads and the scheduler share a lease (start-workloads.ts).
      { name: 'scheduler', run: runs(claims.workloads, 'trivet-workloads', 'the scheduler') },
      {
        name: 'controller-manager',
        run: runs(claims.controllers, 'kube-controller-manager', 'the controller manager'),
      },
      { name: 'etcd-0', run: askStore },
    ]),
  };
}

async function readLease(kinds: Kinds, name: string): Promise<ApiObject | null> {
  const leases = { group: 'coordination.k8s.io', version: 'v1', resource: 'leases' };
  const kind = kinds.served(kinds.resource(leases) as Resource);
  const found = await kind.objects.get(storageKeyOf(kind, 'kube-system', name));
  return found === null ? null : decodeFromStore(found.bytes, found.revision);
}
