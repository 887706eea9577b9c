/** Makes the operation for one action on a resource. (k8s.io/apiserver/pkg/endpoints/installer.go) */
import type { GroupVersionKind, Operation, Parameter, Schema } from './document.ts';
import type { SharedParameters } from './parameters.ts';

export const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1';
export const objectTypes = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf'];
const listTypes = [...objectTypes, `${objectTypes[0]};stream=watch`, `${objectTypes[2]};stream=watch`];
const patchTypes = ['json-patch+json', 'merge-patch+json', 'strategic-merge-patch+json', 'apply-patch+yaml'];
const statusTexts = { 200: 'OK', 201: 'Created', 202: 'Accepted' } as const;

interface ActionFacts {
  readonly method: string;
  /** The first word of the operation's id. */
  readonly word: string;
  readonly options?: readonly string[];
  readonly codes?: readonly (keyof typeof statusTexts)[];
  readonly produces?: readonly string[];
}

const listing = { method: 'get', options: ['List'], produces: listTypes };
const actions = {
  get: { method: 'get', word: 'read' },
  list: { ...listing, word: 'list' },
  watch: { ...listing, word: 'watch' },
  watchlist: { ...listing, word: 'watch' },
  post: { method: 'post', word: 'create', options: ['Create'], codes: [200, 201, 202] },
  put: { method: 'put', word: 'replace', options: ['Update'], codes: [200, 201] },
  patch: { method: 'patch', word: 'patch', options: ['Patch'], codes: [200, 201] },
  delete: { method: 'delete', word: 'delete', options: ['Delete'], codes: [200, 202] },
  deletecollection: { method: 'delete', word: 'delete', options: ['Delete', 'List'] },
} satisfies Record<string, ActionFacts>;
export type Action = keyof typeof actions;

/** The facts that the operations of one path share. */
export interface Target {
  readonly kind: GroupVersionKind;
  /** The name of the kind's definition. */
  readonly definition: string;
  /** Such as `apps_v1`. */
  readonly tag: string;
  /** The end of the ids, such as `NamespacedDeploymentScale`. */
  readonly id: string;
  /** Whether a deletion answers with the object, and not with a Status. */
  readonly returnsDeleted: boolean;
  readonly shared: SharedParameters;
}

export type MethodEntry = readonly [method: string, operation: Operation];

export function operationFor(action: Action, target: Target): MethodEntry {
  const { method, word, options = [], codes = [200], produces = objectTypes }: ActionFacts = actions[action];
  const isCollection = action === 'deletecollection';
  const query = options
    .flatMap((name) => target.shared.ofOptions(`${meta}.${name}Options`))
    .filter(({ name }) => !isCollection || (name !== 'watch' && name !== 'allowWatchBookmarks'));
  const isPlural = isCollection || action.endsWith('list');
  return [
    method,
    {
      ...common(action, target, `${word}${capitalized(target.tag)}${isCollection ? 'Collection' : ''}`),
      consumes: method === 'patch' ? patchTypes.map((type) => `application/${type}`) : ['*/*'],
      description: `${word} ${isPlural ? 'objects' : 'an object'} of kind ${target.kind.kind}`,
      parameters: [...bodyOf(method, target), ...query],
      produces,
      responses: responses(reference(answerOf(action, target)), codes),
    },
  ];
}

export function connection(method: string, target: Target): MethodEntry {
  return [
    method,
    {
      ...common('connect', target, `connect${capitalized(`${target.tag}_${method}`)}`),
      consumes: ['*/*'],
      description: `open a connection with ${method.toUpperCase()}`,
      parameters: target.shared.ofOptions(target.definition),
      produces: ['*/*'],
      responses: responses({ type: 'string' }),
    },
  ];
}

function common(action: string, { kind: { group, kind, version }, tag, id }: Target, idStart: string) {
  return {
    operationId: `${idStart}${id}`,
    schemes: ['https'],
    tags: [tag],
    'x-kubernetes-action': action,
    'x-kubernetes-group-version-kind': { group, kind, version },
  };
}

function bodyOf(method: string, { definition }: Target): readonly Parameter[] {
  const body = { in: 'body', name: 'body' };
  if (method === 'get') return [];
  if (method === 'delete') return [{ ...body, schema: reference(`${meta}.DeleteOptions`) }];
  return [{ ...body, required: true, schema: reference(method === 'patch' ? `${meta}.Patch` : definition) }];
}

function answerOf(action: Action, { definition, returnsDeleted }: Target): string {
  if (action === 'list') return `${definition}List`;
  if (action.startsWith('watch')) return `${meta}.WatchEvent`;
  const isStatus = action === 'deletecollection' || (action === 'delete' && !returnsDeleted);
  return isStatus ? `${meta}.Status` : definition;
}

export function responses(schema: Schema, codes: ActionFacts['codes'] = [200]): Operation['responses'] {
  const successes = codes.map((code) => [code, { description: statusTexts[code], schema }] as const);
  return { ...Object.fromEntries(successes), 401: { description: 'Unauthorized' } };
}

export function reference(definition: string): Schema {
  return { $ref: `#/definitions/${definition}` };
}

/** Turns `apps_v1` into `AppsV1`. */
export function capitalized(words: string): string {
  return words.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
}
