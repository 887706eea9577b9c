/** Does with rendered objects what Helm does when it installs them, or refuses them. Pure. */

import { eventsOf } from '../../../runtime/components/manifests/hooks/annotations.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../runtime/components/manifests/parse/parse-manifests.ts';
import { BuildError } from '../../build-error.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { type ApiKind, findKind } from '../api-kinds.ts';

const builtInNamespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease'];
const maxNamedFields = 10;

export function titleOf({ kind, metadata }: Manifest): string {
  return `${kind}/${metadata.name}`;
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

export function checkOmitted(all: readonly ParsedManifest[], { omit }: RecipeChart): void {
  const missing = omit.filter((title) => !all.some(({ object }) => titleOf(object) === title));
  if (missing.length > 0)
    throw new BuildError(
      'recipe',
      `omit: the chart has no ${missing.join(', ')}: correct the name, or take it out.`,
    );
}

/** Names the fields in which two renderings differ, but never their values. */
export function refuseRandom(
  first: readonly ParsedManifest[],
  second: readonly ParsedManifest[],
): BuildError {
  const fields = first.flatMap(({ object }, index) =>
    differences(object, second[index]?.object).map((field) => `  ${titleOf(object)}: ${field.join('.')}`),
  );
  return new BuildError(
    'recipe',
    [
      'the chart generates random values or uses the time, so no build could be repeated, and all sites would share these values:',
      ...fields.slice(0, maxNamedFields),
      'For a secret, use the chart’s value for an existing Secret (often "existingSecret"), or "omit: [Secret/NAME]", and create the Secret at each site. Set anything else in the values.',
    ].join('\n'),
  );
}

function differences(a: unknown, b: unknown): readonly (readonly string[])[] {
  if (a === b) return [];
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return [[]];
  return Object.keys({ ...a, ...b }).flatMap((key) =>
    differences(Reflect.get(a, key), Reflect.get(b, key)).map((rest) => [key, ...rest]),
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
  charts: readonly RecipeChart[],
  all: readonly ParsedManifest[],
): readonly ParsedManifest[] {
  return [...new Set(charts.map(({ namespace }) => namespace))]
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
