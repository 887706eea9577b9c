/** The checks behind `/healthz`, `/livez` and `/readyz`. */

import { askStore, type Serving } from '../../datastore/etcd/serving-condition.ts';
import type { Store } from '../../datastore/store.ts';
import type { HealthCheck } from '../../kubernetes/apiserver/http/health-routes.ts';

/** Returns the health checks. If kube-apiserver has the same check, the name is the same, too. */
export function healthChecks(store: Store, serving: Serving): readonly HealthCheck[] {
  const has = async (key: string): Promise<void> => {
    const { items } = await store.range({ key: Buffer.from(key) }, { serializable: true });
    if (items.length === 0) throw new Error('not finished');
  };
  const always = async (): Promise<void> => {};
  return [
    { name: 'ping', readinessOnly: false, run: always },
    // Writing to the log cannot block, so this check always succeeds.
    { name: 'log', readinessOnly: false, run: always },
    { name: 'etcd', alias: 'datastore', readinessOnly: true, run: () => checkServing(serving, store) },
    ...[
      ['rbac/bootstrap-roles', '/registry/clusterroles/cluster-admin'] as const,
      [
        'scheduling/bootstrap-system-priority-classes',
        '/registry/priorityclasses/system-node-critical',
      ] as const,
      ['start-system-namespaces-controller', '/registry/namespaces/kube-system'] as const,
    ].map(([name, key]) => ({ name: `poststarthook/${name}`, readinessOnly: true, run: () => has(key) })),
  ];
}

/** Rejects while this node cannot serve. */
async function checkServing({ obstacle }: Serving, store: Store): Promise<void> {
  if (obstacle !== null) throw new Error(obstacle);
  await askStore(store);
}
