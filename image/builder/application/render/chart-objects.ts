/** Does with rendered objects what Helm does when it installs them, or refuses them. Pure. */

import { eventsOf } from '../../../../runtime/components/manifests/objects/annotations.ts';
import {
  withAnnotation,
  withField,
  withoutStringData,
} from '../../../../runtime/components/manifests/objects/edit-object.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { type ApiKind, findKind } from '../api-kinds.ts';

const builtInNamespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease'];

export function titleOf({ kind, metadata }: Manifest): string {
  return `${kind}/${metadata.name}`;
}

/** Identifies an object in all renderings of a chart. */
export function idOf(object: Manifest, namespace: string): string {
  return `${object.apiVersion.split('/').at(-2) ?? ''} ${object.metadata.namespace || namespace} ${titleOf(object)}`;
}

export function annotate({ object, placeOf }: ParsedManifest, name: string, text: string): ParsedManifest {
  return { object: withAnnotation(object, name, text), placeOf };
}

export function isLeftOutHook(object: Manifest): boolean {
  const events = eventsOf(object);
  return events.length > 0 && !events.some((event) => /^(pre|post)-(install|upgrade)$/.test(event));
}

/** Leaves out omitted objects, and the hooks for events that an appliance does not have. */
export function keptObjects(
  all: readonly ParsedManifest[],
  { omit }: RecipeChart,
): readonly ParsedManifest[] {
  return all.filter(({ object }) => !omit.includes(titleOf(object)) && !isLeftOutHook(object));
}

/** The objects that `lookup` can find, as the API would return them. */
export function storedObjects(all: readonly ParsedManifest[], namespace: string): readonly Manifest[] {
  return all
    .filter(({ object }) => object.apiVersion === 'v1' && ['Secret', 'ConfigMap'].includes(object.kind))
    .map(({ object }) =>
      withField(withoutStringData(object), ['metadata', 'namespace'], object.metadata.namespace || namespace),
    );
}

export function checkOmitted(all: readonly ParsedManifest[], { omit }: RecipeChart): void {
  const missing = omit.filter((title) => !all.some(({ object }) => titleOf(object) === title));
  if (missing.length > 0)
    throw new BuildError(
      'recipe',
      `omit: the chart has no ${missing.join(', ')}: correct the name, or take it out.`,
    );
}

/** `helm template` leaves the namespace to the installation. An unknown kind counts as namespaced. */
export function inNamespace(
  manifest: ParsedManifest,
  release: string,
  kinds: readonly ApiKind[],
): ParsedManifest {
  const { object } = manifest;
  const { namespace, ...rest } = object.metadata;
  const metadata =
    findKind(kinds, object)?.namespaced === false ? rest : { ...rest, namespace: namespace || release };
  return { ...manifest, object: { ...object, metadata } };
}

export function missingNamespaces(
  users: readonly { readonly namespace: string }[],
  all: readonly ParsedManifest[],
): readonly ParsedManifest[] {
  return [...new Set(users.map(({ namespace }) => namespace))]
    .filter(
      (name) =>
        !builtInNamespaces.includes(name) &&
        !all.some(({ object }) => titleOf(object) === `Namespace/${name}`),
    )
    .map((name) => ({
      object: { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      placeOf: () => 'charts',
    }));
}
