/**
 * Serves `componentstatuses`, which show the state of three components: the store, the controllers, and the
 * scheduler with the controllers of workloads.
 */

import type { ExclusiveLease } from '../../datastore/exclusive-lease.ts';
import { serveComponentStatuses } from '../../kubernetes/apiserver/component-statuses/component-statuses.ts';
import type { SpecialHandlers } from '../../kubernetes/apiserver/handlers/special.ts';

export interface ComponentsOptions {
  /** Rejects while the store does not answer. */
  readonly askStore: () => Promise<void>;
  /** The datastore leases that decide which node runs a component. */
  readonly locks: Readonly<Record<'controllers' | 'workloads', Pick<ExclusiveLease, 'isHeld'>>>;
}

export function componentStatuses({ askStore, locks }: ComponentsOptions): SpecialHandlers {
  const runs = (lock: Pick<ExclusiveLease, 'isHeld'>, work: string) => async () => {
    // The Lease object is renewed too rarely to show within seconds whether its holder still runs.
    if (!(await lock.isHeld()))
      throw new Error(`no node runs ${work} now: another one takes over in seconds`);
  };
  return {
    '/componentstatuses': serveComponentStatuses([
      // The controllers of workloads and the scheduler share a lease (start-workloads.ts).
      { name: 'scheduler', run: runs(locks.workloads, 'the scheduler') },
      { name: 'controller-manager', run: runs(locks.controllers, 'the controller manager') },
      { name: 'etcd-0', run: askStore },
    ]),
  };
}
