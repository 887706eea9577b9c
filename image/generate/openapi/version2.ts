/**
 * Makes the OpenAPI v2 document. The definitions come from the model. The paths come from the document of
 * Kubernetes 1.30, which has all paths that 1.32 serves by default. The definitions of types such as Time and
 * Quantity come from that document too.
 */
import type { Definitions } from './definitions.ts';
import type { GroupVersionKind, Operation, Parameter, PathItem, Schema, Swagger } from './document.ts';
import { documentOf } from './served.ts';

const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const unsafeDelete = 'ignoreStoreReadErrorWithClusterBreakingPotential';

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
  version: string,
): Swagger {
  const all: Definitions = { ...before.definitions, ...ownWithMeta(before, own, groupVersions) };
  const served = Object.entries(before.paths).filter(([path]) => documentOf(path) !== null);
  const parameter = unsafeDeleteParameter(all);
  const paths = Object.fromEntries(served.map(([path, item]) => [path, withParameter(item, parameter)]));
  return {
    ...before,
    info: { ...before.info, version: `v${version}` },
    paths,
    // Shared parameters are not below `paths`, so search them for references too.
    definitions: reachable(all, [paths, before.parameters]),
  };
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

/** A query parameter of delete requests that is new since 1.30. */
function unsafeDeleteParameter(definitions: Definitions): Parameter {
  const description = definitions[`${meta}.DeleteOptions`]?.properties?.[unsafeDelete]?.description ?? '';
  return { description, in: 'query', name: unsafeDelete, type: 'boolean', uniqueItems: true };
}

function withParameter(item: PathItem, parameter: Parameter): PathItem {
  const operation = item.delete as Operation | undefined;
  const at = operation?.parameters?.findIndex(({ $ref }) => $ref?.includes('/gracePeriodSeconds-')) ?? -1;
  if (operation === undefined || at < 0) return item;
  return {
    ...item,
    delete: { ...operation, parameters: operation.parameters!.toSpliced(at + 1, 0, parameter) },
  };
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
