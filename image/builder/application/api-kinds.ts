/** The kinds that a cluster will serve: the built-in ones, and those that the manifests define. Pure. */

import { apiVersionOf } from '../../../runtime/kubernetes/api/api-version.ts';
import { booleanAt, listAt, stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { builtInGroupVersions } from '../../../runtime/kubernetes/apiserver/resources/built-in.ts';

export interface ApiKind {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespaced: boolean;
}

type Typed = Pick<ApiKind, 'apiVersion' | 'kind'>;

export const builtInResources = () => builtInGroupVersions().flatMap(({ resources }) => resources);

export function kindsWith(objects: readonly Typed[]): readonly ApiKind[] {
  const defined = objects.filter(isDefinition).flatMap((definition) =>
    listAt(definition, 'spec', 'versions')
      .filter((version) => booleanAt(version, 'served'))
      .map((version) => ({
        group: stringAt(definition, 'spec', 'group'),
        version: stringAt(version, 'name'),
        kind: stringAt(definition, 'spec', 'names', 'kind'),
        namespaced: stringAt(definition, 'spec', 'scope') === 'Namespaced',
      })),
  );
  return [...builtInResources(), ...defined].map((one) => ({
    apiVersion: apiVersionOf(one),
    kind: one.kind,
    namespaced: one.namespaced,
  }));
}

export function findKind(kinds: readonly ApiKind[], { apiVersion, kind }: Typed): ApiKind | undefined {
  return kinds.find((one) => one.apiVersion === apiVersion && one.kind === kind);
}

export function isDefinition({ apiVersion, kind }: Typed): boolean {
  return apiVersion === 'apiextensions.k8s.io/v1' && kind === 'CustomResourceDefinition';
}
