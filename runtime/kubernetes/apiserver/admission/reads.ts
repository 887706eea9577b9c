/** The objects of the cluster that admission plugins read. */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { notFound } from '../../api/status.ts';
import type { ResourceName } from '../handlers/kinds.ts';

const webhooks = 'admissionregistration.k8s.io';

/** Resources that plugins can read, by the name that `Reads` uses. */
export const readResources = {
  namespaces: { group: '', version: 'v1', resource: 'namespaces' },
  serviceAccounts: { group: '', version: 'v1', resource: 'serviceaccounts' },
  limitRanges: { group: '', version: 'v1', resource: 'limitranges' },
  resourceQuotas: { group: '', version: 'v1', resource: 'resourcequotas' },
  priorityClasses: { group: 'scheduling.k8s.io', version: 'v1', resource: 'priorityclasses' },
  storageClasses: { group: 'storage.k8s.io', version: 'v1', resource: 'storageclasses' },
  runtimeClasses: { group: 'node.k8s.io', version: 'v1', resource: 'runtimeclasses' },
  ingressClasses: { group: 'networking.k8s.io', version: 'v1', resource: 'ingressclasses' },
  mutatingWebhooks: { group: webhooks, version: 'v1', resource: 'mutatingwebhookconfigurations' },
  validatingWebhooks: { group: webhooks, version: 'v1', resource: 'validatingwebhookconfigurations' },
  policies: { group: webhooks, version: 'v1', resource: 'validatingadmissionpolicies' },
  policyBindings: { group: webhooks, version: 'v1', resource: 'validatingadmissionpolicybindings' },
  mutatingPolicies: { group: webhooks, version: 'v1', resource: 'mutatingadmissionpolicies' },
  mutatingBindings: { group: webhooks, version: 'v1', resource: 'mutatingadmissionpolicybindings' },
  csiDrivers: { group: 'storage.k8s.io', version: 'v1', resource: 'csidrivers' },
  claims: { group: '', version: 'v1', resource: 'persistentvolumeclaims' },
  volumes: { group: '', version: 'v1', resource: 'persistentvolumes' },
  pods: { group: '', version: 'v1', resource: 'pods' },
  deployments: { group: 'apps', version: 'v1', resource: 'deployments' },
  daemonSets: { group: 'apps', version: 'v1', resource: 'daemonsets' },
  statefulSets: { group: 'apps', version: 'v1', resource: 'statefulsets' },
  services: { group: '', version: 'v1', resource: 'services' },
  nodes: { group: '', version: 'v1', resource: 'nodes' },
} as const satisfies Readonly<Record<string, ResourceName>>;

export type ReadResource = keyof typeof readResources;

export interface Reads {
  /**
   * Returns the object from this node's cache. On a cache miss, reads it from the store.
   * @param namespace '' for a cluster-scoped object
   */
  readonly get: (resource: ReadResource, namespace: string, name: string) => Promise<ApiObject | null>;
  /**
   * Lists objects from this node's cache, which may be slightly stale; sorted by namespace and name.
   * @param namespace '' for all namespaces
   */
  readonly list: (resource: ReadResource, namespace: string) => Promise<readonly ApiObject[]>;
}

/** @throws ApiError (404) */
export async function existingNamespace(reads: Reads, name: string): Promise<ApiObject> {
  const found = await reads.get('namespaces', '', name);
  if (found === null) throw notFound({ group: '', resource: 'namespaces' }, name);
  return found;
}
