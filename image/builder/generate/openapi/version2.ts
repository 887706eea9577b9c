/**
 * Makes the OpenAPI v2 document. The definitions come from the model, except those of types such as Time and
 * Quantity, which come from the document of Kubernetes 1.30.
 */
import { fullVersion } from '../../../../runtime/base/kubernetes-version.ts';
import { builtInGroupVersions } from '../../../../runtime/kubernetes/apiserver/resources/built-in.ts';
import type { Definitions } from './definitions.ts';
import type { GroupVersionKind, Schema, Swagger } from './document.ts';
import { meta } from './operations.ts';
import { makePaths } from './paths.ts';

/**
 * Makes the document, including default values. `version3.ts` needs the defaults, and `withoutDefaults`
 * removes them for version 2.
 * @param before the document of Kubernetes 1.30.
 * @param own the definitions that were made from the model.
 */
export function makeSwagger(
  before: Swagger,
  own: Definitions,
  groupVersions: readonly { readonly group: string; readonly version: string }[],
): Swagger {
  const all: Definitions = { ...before.definitions, ...ownWithMeta(before, own, groupVersions) };
  const { paths, parameters } = makePaths(builtInGroupVersions(), own);
  const info = { ...before.info, version: `v${fullVersion}` };
  return { ...before, info, paths, parameters, definitions: reachable(all, paths) };
}

/** Removes the defaults, which version 2 does not show. */
export function withoutDefaults(swagger: Swagger): Swagger {
  const definitions = Object.entries(swagger.definitions).map(([name, schema]) => [
    name,
    withoutDefault(schema),
  ]);
  return { ...swagger, definitions: Object.fromEntries(definitions) as Definitions };
}

function withoutDefault({ default: _, ...schema }: Schema): Schema {
  const { properties, items, additionalProperties } = schema;
  return {
    ...schema,
    ...(properties && {
      properties: Object.fromEntries(
        Object.entries(properties).map(([name, of]) => [name, withoutDefault(of)]),
      ),
    }),
    ...(items && { items: withoutDefault(items) }),
    ...(additionalProperties && { additionalProperties: withoutDefault(additionalProperties) }),
  };
}

/**
 * For each kind of `meta/v1`, adds its group-versions to its definition. DeleteOptions and WatchEvent belong
 * to every group-version that Kubernetes knows. The other kinds belong only to the core group. The document
 * of 1.30 lists the group-versions of each kind.
 */
function ownWithMeta(
  before: Swagger,
  own: Definitions,
  groupVersions: readonly { readonly group: string; readonly version: string }[],
): Definitions {
  const changed = Object.entries(own).map(([name, schema]) => {
    const kinds = before.definitions[name]?.['x-kubernetes-group-version-kind'];
    if (!name.startsWith(`${meta}.`) || kinds === undefined) return [name, schema] as const;
    return [
      name,
      { ...schema, 'x-kubernetes-group-version-kind': withAllVersions(kinds, groupVersions) },
    ] as const;
  });
  return Object.fromEntries(changed);
}

function withAllVersions(
  kinds: readonly GroupVersionKind[],
  groupVersions: readonly { readonly group: string; readonly version: string }[],
): readonly GroupVersionKind[] {
  // Status and the discovery documents belong only to the core group. By mistake, the document of 1.30 also
  // lists Status in `resource.k8s.io`.
  if (kinds.length <= 2) return kinds.filter(({ group }) => group === '');
  const kind = kinds[0]!.kind;
  const all = [...kinds, ...groupVersions.map(({ group, version }) => ({ group, kind, version }))];
  const byKey = new Map(all.map((item) => [`${item.group}/${item.version}`, item]));
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item);
}

/** The definitions to which `from` refers, directly or through other definitions, sorted by name. */
export function reachable(definitions: Definitions, from: unknown): Definitions {
  const found = new Map<string, Schema>();
  const visit = (value: unknown): void => {
    for (const [, name = ''] of JSON.stringify(value).matchAll(
      /"#\/(?:definitions|components\/schemas)\/([^"]+)"/g,
    )) {
      const schema = definitions[name];
      if (schema === undefined || found.has(name)) continue;
      found.set(name, schema);
      visit(schema);
    }
  };
  visit(from);
  return Object.fromEntries([...found].sort(([a], [b]) => (a < b ? -1 : 1)));
}
