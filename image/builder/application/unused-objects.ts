/** Gives the API's warnings about objects on which nothing acts, for the cluster that a recipe makes. */
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { warningsOfUnused } from '../../../runtime/kubernetes/apiserver/differences/unused-kinds.ts';

export type HasAddon = (name: 'ingress' | 'load-balancer') => boolean;

const ownClass = { apiVersion: 'networking.k8s.io/v1', kind: 'IngressClass', metadata: { name: 'trivet' } };

export function unusedWarner(
  objects: readonly ApiObject[],
  hasAddon: HasAddon,
): (object: ApiObject) => Promise<readonly string[]> {
  const classes = [
    ...objects.filter(({ kind }) => kind === ownClass.kind),
    ...(hasAddon('ingress') ? [ownClass] : []),
  ];
  return (object) =>
    warningsOfUnused(object, {
      hasLoadBalancer: () => hasAddon('load-balancer'),
      get: async (_resource, _namespace, name) => classes.find((one) => one.metadata.name === name) ?? null,
      // No Service has an address before the cluster runs.
      list: async (resource) => (resource === 'ingressClasses' ? classes : []),
    });
}
