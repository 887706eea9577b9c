/** Reads what the restore of a namespace needs to know about the running site. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { type DiscoveredResource, discoverResources } from '../../../kubernetes/client/discover.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { keysIn, setIdOf, namespace as systemNamespace } from '../../manifests/apply/inventory.ts';
import { resourceOf } from '../../manifests/objects/object-key.ts';
import { readOrders } from '../restore/orders.ts';
import type { ObservedClaims } from './plan-claims.ts';
import type { ObservedObjects } from './plan-objects.ts';
import { lastingObjects, objectKey } from './saved-objects.ts';

export interface Observed extends ObservedObjects, Omit<ObservedClaims, 'progress'> {
  readonly served: readonly DiscoveredResource[];
}

/** Present workloads matter even if the backup has none of their kind, because they can write to a claim. */
const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet'].map((kind) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: {},
}));

/** A present binding decides whether a missing Role can come back. */
const bindingKind = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'RoleBinding', metadata: {} };

export async function observeNamespace(
  client: ApiClient,
  namespace: string,
  saved: readonly ApiObject[],
): Promise<Observed> {
  const { resources: served } = await discoverResources(client);
  const kinds = new Set(
    [...lastingObjects(saved), ...workloadKinds, bindingKind].flatMap((one) => resourceOf(one, served) ?? []),
  );
  const present: ApiObject[] = [];
  for (const of of kinds) {
    const { group, version, kind } = of;
    const items = of.namespaced
      ? (await client.list({ ...of, namespace })).items
      : [(await client.find(refIn(of, { name: namespace }))) ?? []].flat();
    // The items of a list need not name their kind.
    const apiVersion = group === '' ? version : `${group}/${version}`;
    present.push(...items.map((item) => ({ ...item, kind, apiVersion })));
  }
  const { items: inventories } = await client.list({
    ...resources.configMaps,
    namespace: systemNamespace,
    labelSelector: 'applyset.kubernetes.io/id',
  });
  return {
    served,
    present: new Map(present.map((one) => [objectKey(one), one])),
    services: (await client.list({ ...resources.services, namespace: '' })).items,
    classes: (await client.list({ ...resources.storageClasses, namespace: '' })).items,
    owned: new Set(inventories.flatMap(keysIn)),
    lists: new Set(inventories.map(({ metadata }) => setIdOf(metadata.name ?? ''))),
    orders: new Set((await readOrders(client)).map(({ id }) => id)),
  };
}
