/** The names of the addon's objects, and the type of its settings. */
import type { AddonsConfig } from '../../config/addons/list.ts';

export type Settings = NonNullable<AddonsConfig['monitoring']>;

export const namespace = 'kube-system';
/** The name of the Service, and of every other object that exists once. */
export const ownName = 'trivet-monitoring';
/** Each copy of the history is a Deployment and a claim with one of these names. */
export const copyNames = [`${ownName}-a`, `${ownName}-b`] as const;
export const nameLabel = 'app.kubernetes.io/name';
export const copyLabel = 'app.kubernetes.io/instance';
/** Marks the Nodes that know the addon. Its value identifies the node's image, or is `noImage`. */
export const nodeLabel = 'trivet/monitoring';
export const noImage = 'none';
/** The port of a node's metrics. The Node's status names it only when all members are updated. */
export const portLabel = 'trivet/monitoring-port';
/** Pods in a namespace with this label may send queries. */
export const readerLabel = 'trivet/monitoring-reader';
export const queryPort = 9090;
/** Prometheus' API is below this path of the Kubernetes API. */
export const queryPath = `/api/v1/namespaces/${namespace}/services/${ownName}:http/proxy`;
/** Carries the key for writing. The API's proxy does not forward `Authorization`. */
export const keyHeader = 'X-Monitoring-Key';

export const ownLabels = {
  [nameLabel]: ownName,
  'app.kubernetes.io/managed-by': 'trivet',
  'trivet/addon': 'monitoring',
};

export function metadataOf(name: string) {
  return { namespace, name, labels: ownLabels };
}

/** Losing such a claim loses no data, because the addon replaces a lost copy of its history by itself. */
export function isHistoryClaim(claim: { readonly namespace: string; readonly name: string }): boolean {
  return claim.namespace === namespace && copyNames.some((name) => name === claim.name);
}
