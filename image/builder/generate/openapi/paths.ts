/** Makes the paths of the OpenAPI document from the server's table of resources. */
import type {
  GroupVersion,
  Resource,
  ResourceVerb,
  Subresource,
} from '../../../../runtime/kubernetes/apiserver/resources/resource.ts';
import type { Definitions } from './definitions.ts';
import type { GroupVersionKind, PathItem, Schema, Swagger } from './document.ts';
import {
  type Action,
  capitalized,
  connection,
  type MethodEntry,
  meta,
  objectTypes,
  operationFor,
  reference,
  responses,
  type Target,
} from './operations.ts';
import { parametersIn, pretty, SharedParameters } from './parameters.ts';

type PathEntry = readonly [path: string, item: PathItem];
type Actions = Partial<Record<ResourceVerb, Action>>;
type DefinitionOf = (kind: GroupVersionKind) => string;

const onCollection: Actions = { create: 'post', deletecollection: 'deletecollection', list: 'list' };
const onObject: Actions = { delete: 'delete', get: 'get', patch: 'patch', update: 'put' };
const proxyMethods = ['delete', 'get', 'head', 'options', 'patch', 'post', 'put'];
const returningDeleted =
  /^(Pod(Template)?|PersistentVolume(Claim)?|ResourceQuota|Service(Account)?|CSI(Driver|Node)|(Storage|Device|VolumeAttributes)Class|VolumeAttachment|Resource(Claim(Template)?|Slice))$/;

export function makePaths(
  served: readonly GroupVersion[],
  definitions: Definitions,
): Pick<Swagger, 'paths' | 'parameters'> {
  const shared = new SharedParameters(definitions);
  const keyOf = ({ group, version, kind }: GroupVersionKind): string => `${group}/${version}/${kind}`;
  const names = new Map(
    Object.entries(definitions).flatMap(([name, schema]) =>
      (schema['x-kubernetes-group-version-kind'] ?? []).map((kind) => [keyOf(kind), name] as const),
    ),
  );
  const definitionOf: DefinitionOf = (kind) => {
    const name = names.get(keyOf(kind));
    if (name === undefined) throw new Error(`the kind ${keyOf(kind)} is served, but has no definition`);
    return name;
  };
  const all = [
    ...discoveryPaths(served),
    ...served.flatMap(({ resources }) =>
      resources.flatMap((one) => resourcePaths(one, definitionOf, shared)),
    ),
  ];
  return { paths: Object.fromEntries(all.sort(([a], [b]) => (a < b ? -1 : 1))), parameters: shared.byKey };
}

/** The name of the document of version 3 that describes a path, such as `apis/apps/v1`. */
export function documentOf(path: string): string {
  return /^\/(api\/[^/]+|apis\/[^/]+\/[^/]+)\//.exec(path)?.[1] ?? path.slice(1, -1);
}

function rootOf({ group, version }: Omit<GroupVersion, 'resources'>): string {
  return group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
}

function tagOf(group: string): string {
  return group.replace(/\.k8s\.io$/, '').replace(/\.(.)/g, (_, next: string) => next.toUpperCase()) || 'core';
}

function discoveryPaths(served: readonly GroupVersion[]): readonly PathEntry[] {
  const plain = (
    path: string,
    tag: string,
    id: string,
    schema: Schema,
    produces = objectTypes,
  ): PathEntry => {
    const get = {
      description: `read ${path}`,
      operationId: `get${id}`,
      produces,
      responses: responses(schema),
    };
    return [
      path,
      { get: { ...(schema.$ref && { consumes: produces }), ...get, schemes: ['https'], tags: [tag] } },
    ];
  };
  const [issuer, text, json] = ['ServiceAccountIssuerOpenID', { type: 'string' }, ['application/json']];
  return [
    plain('/.well-known/openid-configuration/', 'WellKnown', `${issuer}Configuration`, text, json),
    plain('/openid/v1/jwks/', 'openid', `${issuer}Keyset`, text, ['application/jwk-set+json']),
    plain('/version/', 'version', 'CodeVersion', reference('io.k8s.apimachinery.pkg.version.Info'), json),
    plain('/api/', 'core', 'CoreAPIVersions', reference(`${meta}.APIVersions`)),
    plain('/apis/', 'apis', 'APIVersions', reference(`${meta}.APIGroupList`)),
    ...served
      .filter(({ group }) => group !== '')
      .map(({ group }) =>
        plain(
          `/apis/${group}/`,
          tagOf(group),
          `${capitalized(tagOf(group))}APIGroup`,
          reference(`${meta}.APIGroup`),
        ),
      ),
    ...served.map((one) => {
      const tag = `${tagOf(one.group)}_${one.version}`;
      return plain(
        `${rootOf(one)}/`,
        tag,
        `${capitalized(tag)}APIResources`,
        reference(`${meta}.APIResourceList`),
      );
    }),
  ];
}

function resourcePaths(
  resource: Resource,
  definitionOf: DefinitionOf,
  shared: SharedParameters,
): readonly PathEntry[] {
  const { kind, namespaced, verbs, resource: plural } = resource;
  const targetOf = (id: string, of: GroupVersionKind = resource): Target => ({
    id,
    kind: of,
    definition: definitionOf(of),
    tag: `${tagOf(resource.group)}_${resource.version}`,
    returnsDeleted: returningDeleted.test(kind),
    shared,
  });
  const root = rootOf(resource);
  const at = (path: string, id: string, actions: Actions) =>
    withVerbs(`${root}/${path}`, targetOf(id), verbs, actions);
  const [collection, id] = namespaced
    ? [`namespaces/{namespace}/${plural}`, `Namespaced${kind}`]
    : [plural, kind];
  return [
    ...at(collection, id, onCollection),
    ...at(`${collection}/{name}`, id, onObject),
    ...at(`watch/${collection}`, `${id}List`, { watch: 'watchlist' }),
    ...at(`watch/${collection}/{name}`, id, { watch: 'watch' }),
    ...(namespaced ? at(plural, `${kind}ForAllNamespaces`, { list: 'list' }) : []),
    ...(namespaced ? at(`watch/${plural}`, `${kind}ListForAllNamespaces`, { watch: 'watchlist' }) : []),
    ...resource.subresources.flatMap((one) => {
      const target = targetOf(`${id}${capitalized(one.name)}`, one.kind ?? resource);
      return subresourcePaths(`${root}/${collection}/{name}/${one.name}`, one, target);
    }),
  ];
}

function subresourcePaths(path: string, { name, verbs }: Subresource, target: Target): readonly PathEntry[] {
  const connect = (at: string, methods: readonly string[], id = target.id): PathEntry =>
    pathEntry(
      at,
      target,
      methods.map((method) => connection(method, { ...target, id })),
      true,
    );
  if (name === 'proxy')
    return [connect(path, proxyMethods), connect(`${path}/{path}`, proxyMethods, `${target.id}WithPath`)];
  if (target.kind.kind.endsWith('Options')) return [connect(path, ['get', 'post'])];
  if (name !== 'log') return withVerbs(path, target, verbs, { ...onObject, create: 'post' });
  const log = {
    ...operationFor('get', target)[1],
    description: 'read the log of a container',
    parameters: target.shared.ofOptions(`${target.definition}LogOptions`),
    produces: ['text/plain', ...objectTypes],
    responses: responses({ type: 'string' }),
  };
  return [pathEntry(path, target, [['get', log]])];
}

function withVerbs(
  path: string,
  target: Target,
  verbs: readonly ResourceVerb[],
  actions: Actions,
): readonly PathEntry[] {
  const methods = verbs.flatMap((verb) => actions[verb] ?? []).map((action) => operationFor(action, target));
  return methods.length === 0 ? [] : [pathEntry(path, target, methods)];
}

/** The query belongs to the path if all operations have the same one. */
function pathEntry(
  path: string,
  { kind, shared }: Target,
  methods: readonly MethodEntry[],
  isConnection = false,
): PathEntry {
  const isSame = isConnection || methods.length === 1;
  const query = isSame ? (methods[0]?.[1].parameters ?? []).filter((one) => one.in === 'query') : [];
  const operations = methods.map(([method, { parameters = [], ...operation }]) => {
    const own = parameters.filter((one) => !isSame || one.in === 'body');
    return [method, { ...operation, ...(own.length > 0 && { parameters: shared.share(own) }) }] as const;
  });
  const parameters = shared.share([
    ...parametersIn(path, kind.kind),
    ...(isConnection ? [] : [pretty]),
    ...query,
  ]);
  return [path, { ...Object.fromEntries(operations), parameters }];
}
