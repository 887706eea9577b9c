/**
 * The OpenAPI paths of a custom resource. Client generators read them, and kubectl looks up the parameters of
 * a verb there. The paths are derived from those of deployments, because deployments have every verb and
 * subresource that a custom resource can have.
 * (k8s.io/apiextensions-apiserver/pkg/controller/openapi/builder/builder.go) Pure.
 */
import type { Resource, ResourceVerb } from '../../resources/resource.ts';

type Method = 'get' | 'put' | 'post' | 'patch' | 'delete';

interface Content {
  readonly [mediaType: string]: { readonly schema: { readonly $ref?: string } };
}

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly description?: string;
}

interface Operation {
  readonly description: string;
  readonly operationId: string;
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Content; readonly required?: boolean };
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content?: Content }>>;
  readonly 'x-kubernetes-action': string;
}

type PathItem = { readonly [Key in Method]?: Operation } & { readonly parameters: readonly Parameter[] };

/** Paths of the group `apps`, version `v1`. */
export type PatternPaths = Readonly<Record<string, PathItem>>;

/** The names of the schemas of the object and of its list. */
export interface SchemaNames {
  readonly object: string;
  readonly list: string;
}

const pattern = {
  kind: 'Deployment',
  prefix: 'AppsV1',
  schema: 'io.k8s.api.apps.v1.Deployment',
  all: '/apis/apps/v1/deployments',
  many: '/apis/apps/v1/namespaces/{namespace}/deployments',
};

const verbOf: Readonly<Record<string, ResourceVerb>> = { post: 'create', put: 'update' };

export function describePaths(
  resource: Resource,
  names: SchemaNames,
  paths: PatternPaths,
): [string, object][] {
  const { group, version, namespaced, resource: plural, subresources, verbs } = resource;
  const root = `/apis/${group}/${version}`;
  const many = namespaced ? `${root}/namespaces/{namespace}/${plural}` : `${root}/${plural}`;
  const ofList = paths[pattern.many]?.get?.parameters ?? [];
  const ofReads = ofList.filter(({ name }) => name === 'resourceVersion');
  const describe = (path: string, from: string, allowed: readonly ResourceVerb[]): [string, object] => [
    path,
    describeItem(paths[from] as PathItem, { resource, names, allowed, ofReads }),
  ];
  return [
    ...(namespaced ? [describe(`${root}/${plural}`, pattern.all, verbs)] : []),
    describe(many, pattern.many, verbs),
    describe(`${many}/{name}`, `${pattern.many}/{name}`, verbs),
    ...subresources.map((part) =>
      describe(`${many}/{name}/${part.name}`, `${pattern.many}/{name}/${part.name}`, part.verbs),
    ),
  ];
}

interface Context {
  readonly resource: Resource;
  readonly names: SchemaNames;
  readonly allowed: readonly ResourceVerb[];
  /** Parameters for reading one object. The paths of built-in resources do not list them. */
  readonly ofReads: readonly Parameter[];
}

function describeItem({ parameters, ...operations }: PathItem, context: Context): object {
  const { kind, namespaced } = context.resource;
  const described = Object.entries(operations)
    .filter(([, operation]) => {
      const action = operation['x-kubernetes-action'];
      return context.allowed.includes(verbOf[action] ?? (action as ResourceVerb));
    })
    .map(([method, operation]) => [method, describeOperation(operation, context)]);
  return {
    ...Object.fromEntries(described),
    parameters: parameters
      .filter(({ name }) => namespaced || name !== 'namespace')
      .map((one) => ({ ...one, description: one.description?.replace(pattern.kind, kind) })),
  };
}

function describeOperation(operation: Operation, context: Context): object {
  const { group, version, kind } = context.resource;
  const { requestBody, responses, parameters = [] } = operation;
  const action = operation['x-kubernetes-action'];
  const ownParameters =
    action === 'get' ? context.ofReads : parameters.filter(({ name }) => hasParameter(action, name));
  const answers = Object.entries(responses)
    .filter(([code]) => action !== 'patch' || code !== '201')
    .map(([code, answer]) => [code, { ...answer, ...contentOf(answer.content, context) }]);
  return {
    description: descriptionOf(operation.description, kind),
    operationId: operationIdOf(operation.operationId, context.resource),
    tags: [`${camelCase(shortGroup(group), false)}_${camelCase(version, false)}`],
    ...(ownParameters.length === 0 ? {} : { parameters: ownParameters }),
    ...(requestBody === undefined || action === 'deletecollection'
      ? {}
      : { requestBody: { ...requestBody, ...contentOf(requestBody.content, context) } }),
    responses: Object.fromEntries(answers),
    'x-kubernetes-action': action,
    'x-kubernetes-group-version-kind': { group, version, kind },
  };
}

/**
 * Whether kube-apiserver lists the parameter for custom resources. kube-apiserver also accepts some
 * parameters that it does not list.
 */
function hasParameter(action: string, name: string): boolean {
  if (action === 'patch') return name !== 'force';
  const ofDeleting = ['dryRun', 'gracePeriodSeconds', 'orphanDependents', 'propagationPolicy'];
  const isOfDeleting = ofDeleting.includes(name) || name.startsWith('ignoreStoreReadError');
  return action !== 'deletecollection' || !isOfDeleting;
}

/** Keeps only the media types that kube-apiserver lists for custom resources, and replaces the schemas. */
function contentOf(content: Content | undefined, { names }: Context): { readonly content?: Content } {
  if (content === undefined) return {};
  const taken = Object.entries(content).flatMap(([mediaType, { schema }]) => {
    const types = mediaType === '*/*' ? ['application/json', 'application/yaml'] : [mediaType];
    const isUnknown = /protobuf|strategic|stream=watch/.test(mediaType);
    return isUnknown ? [] : types.map((type) => [type, { schema: schemaOf(schema, names) }] as const);
  });
  return { content: Object.fromEntries(taken) };
}

function schemaOf(schema: { readonly $ref?: string }, { object, list }: SchemaNames) {
  const prefix = '#/components/schemas/';
  if (schema.$ref === `${prefix}${pattern.schema}`) return { $ref: `${prefix}${object}` };
  if (schema.$ref === `${prefix}${pattern.schema}List`) return { $ref: `${prefix}${list}` };
  return schema;
}

function descriptionOf(text: string, kind: string): string {
  const article = /^[aeiou]/i.test(kind) ? 'an' : 'a';
  return text
    .replace('list or watch', 'list')
    .replace(` a ${pattern.kind}`, ` ${article} ${kind}`)
    .replace(pattern.kind, kind);
}

/**
 * Returns an ID such as `listExampleIoV1NamespacedKite`. (k8s.io/apiserver/pkg/endpoints/openapi/openapi.go,
 * GetOperationIDAndTags)
 */
function operationIdOf(id: string, { group, version, kind, namespaced }: Resource): string {
  const own = id
    .replace(pattern.prefix, camelCase(shortGroup(group), true) + camelCase(version, true))
    .replace(pattern.kind, kind);
  return namespaced ? own : own.replace('Namespaced', '');
}

function shortGroup(group: string): string {
  return group.replace(/\.k8s\.io$/, '');
}

function camelCase(text: string, startsLarge: boolean): string {
  const words = text.split(/[^A-Za-z0-9_]+/).filter((word) => word !== '');
  return words
    .map((word, index) => (index > 0 || startsLarge ? word.charAt(0).toUpperCase() + word.slice(1) : word))
    .join('');
}
