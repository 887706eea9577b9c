/**
 * The API client of the controllers. It calls the server in this process directly, without sockets. All its
 * requests come from `user`. Every method rejects with `ApiError` if the server refuses the request.
 */

import { monotonicNow } from '../../base/host/time.ts';
import type { ApiObject, ObjectLike, Typed } from '../api/objects/object-bytes.ts';
import { stringifyJson } from '../api/schemas/json-text.ts';
import { ApiError } from '../api/status.ts';
import type { UserInfo } from '../api/user.ts';
import type { ApiServer } from '../apiserver/http/api-server.ts';
import type { HttpAnswer } from '../apiserver/http/exchange.ts';
import { localRequest } from '../apiserver/http/local-request.ts';
import { errorOf, nullIfMissing, objectOf, readAnswer } from './answers.ts';
import { countRequest } from './client-metrics.ts';
import { type ObjectList, readList, type WatchEvent, watchFrames } from './lists.ts';
import { type ObjectRef, pathOf, type Resource } from './object-ref.ts';

export interface ApiClient {
  readonly get: <Type>(ref: ObjectRef<Type>) => Promise<Typed<Type>>;
  /** Null if the object does not exist. */
  readonly find: <Type>(ref: ObjectRef<Type>) => Promise<Typed<Type> | null>;
  readonly list: <Type>(of: Listed<Type>, options?: ListOptions) => Promise<ObjectList<Type>>;
  /** Resolves when the watch ends. The server ends every watch after some time. */
  readonly watch: (
    of: Listed,
    options: WatchOptions,
    onEvent: (event: WatchEvent) => void,
    signal: AbortSignal,
  ) => Promise<void>;
  readonly create: <Type>(of: Resource<Type>, object: NoInfer<ObjectLike<Type>>) => Promise<Typed<Type>>;
  /** Creates a subresource such as `token` or `eviction`, and returns the answer. */
  readonly post: (ref: ObjectRef, object: ApiObject) => Promise<ApiObject>;
  /** Updates the object, or only the fields that belong to `subresource`. */
  readonly update: <Type>(
    of: Resource<Type>,
    object: NoInfer<ObjectLike<Type>>,
    subresource?: string,
  ) => Promise<Typed<Type>>;
  readonly patch: <Type>(ref: ObjectRef<Type>, patch: Patch) => Promise<Typed<Type>>;
  readonly remove: (ref: ObjectRef, options?: RemoveOptions) => Promise<void>;
  readonly removeAll: (of: Listed) => Promise<void>;
  /** Reads a document that is not an object of a resource, such as a discovery document. */
  readonly document: (
    path: string,
    accept: string,
    more?: Pick<Sent, 'query' | 'signal'>,
  ) => Promise<unknown>;
}

export interface ApiClientOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly user: UserInfo;
  /** The part before the slash is the field manager. */
  readonly userAgent: string;
}

/** Selects the objects of a resource in one namespace, or in all namespaces if `namespace` is ''. */
export interface Listed<Type = unknown> extends Resource<Type> {
  readonly namespace: string;
  /** Return only metadata, as `PartialObjectMetadata`. Default: false. */
  readonly metadataOnly?: boolean;
  /** In the syntax of the API's query parameter. Default: all objects. */
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
}

export interface ListOptions {
  readonly limit?: number;
  readonly continue?: string;
}

export interface WatchOptions {
  readonly resourceVersion: string;
}

export interface Patch {
  readonly kind: 'merge' | 'strategic' | 'json' | 'apply';
  readonly body: object;
  /** For an apply patch: also change fields that other managers own. */
  readonly force?: boolean;
  /** Check the patch, but store nothing. */
  readonly dryRun?: boolean;
}

export interface RemoveOptions {
  /** Delete the object only if it has this UID. */
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly propagation?: 'Background' | 'Foreground' | 'Orphan';
  readonly graceSeconds?: number;
}

const patchTypes: Readonly<Record<Patch['kind'], string>> = {
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
};

const never = new AbortController().signal;

export function apiClient(options: ApiClientOptions): ApiClient {
  const send = (method: string, path: string, more: Sent = {}) => ask(options, method, path, more);
  const sendObject = async <Type>(method: string, path: string, more: Sent) =>
    objectOf(await send(method, path, more)) as Typed<Type>;
  const get = <Type>(ref: ObjectRef<Type>) => sendObject<Type>('GET', pathOf(ref, ref), {});
  return {
    get,
    find: (ref) => get(ref).catch(nullIfMissing),
    list: async <Type>(of: Listed<Type>, requested: ListOptions = {}) => {
      const query = { ...requested, ...selectionOf(of) };
      return readList(
        await send('GET', pathOf(of, of), { query, accept: acceptOf(of, 'List') }),
      ) as ObjectList<Type>;
    },
    watch: async (of, requested, onEvent, signal) => {
      const query = { ...requested, ...selectionOf(of), watch: 'true', allowWatchBookmarks: 'true' };
      const { body } = await send('GET', pathOf(of, of), { query, accept: acceptOf(of, ''), signal });
      if (typeof body !== 'function')
        throw new ApiError('InternalError', 'the answer to a watch was not a stream');
      await body(watchFrames(onEvent), signal);
    },
    create: (of, object) =>
      sendObject('POST', pathOf(of, { namespace: object.metadata.namespace ?? '' }), { body: object }),
    post: (ref, object) => sendObject('POST', pathOf(ref, ref), { body: object }),
    update: (of, object, subresource = '') => {
      const { namespace = '', name = '' } = object.metadata;
      return sendObject('PUT', pathOf(of, { namespace, name, subresource }), { body: object });
    },
    patch: (ref, { kind, body, force = false, dryRun }) => {
      const apply = { fieldManager: options.userAgent.split('/')[0] as string, force: String(force) };
      const query = { ...(kind === 'apply' && apply), ...(dryRun && { dryRun: 'All' }) };
      return sendObject('PATCH', pathOf(ref, ref), { query, body, contentType: patchTypes[kind] });
    },
    remove: async (ref, requested = {}) => {
      await send('DELETE', pathOf(ref, ref), { body: deleteOptions(requested) });
    },
    removeAll: async (of) => {
      await send('DELETE', pathOf(of, of), { body: deleteOptions({}) });
    },
    document: async (path, accept, more) => readAnswer(await send('GET', path, { ...more, accept })),
  };
}

interface Sent {
  readonly query?: Readonly<Record<string, string | number>>;
  readonly body?: object;
  readonly contentType?: string;
  readonly accept?: string;
  readonly signal?: AbortSignal;
}

/** @throws ApiError if the answer is an error */
async function ask(
  { server, user, userAgent }: ApiClientOptions,
  method: string,
  path: string,
  { query = {}, body, contentType = 'application/json', accept = 'application/json', signal = never }: Sent,
): Promise<HttpAnswer> {
  const words = Object.entries(query).map(([name, value]): [string, string] => [name, String(value)]);
  const headers = { accept, 'user-agent': userAgent, 'content-type': contentType };
  const began = monotonicNow();
  const answer = await server.handleAs(
    user,
    localRequest({
      method,
      path,
      headers,
      signal,
      query: words,
      readBody: async () => Buffer.from(body === undefined ? '' : stringifyJson(body)),
    }),
  );
  countRequest(userAgent, method, answer.code, (monotonicNow() - began) / 1000);
  if (answer.code >= 400) throw errorOf(await whole(answer, signal));
  return query.watch === undefined ? await whole(answer, signal) : answer;
}

/** Answers that are forwarded from another server arrive in chunks. This function joins the chunks. */
async function whole(answer: HttpAnswer, signal: AbortSignal): Promise<HttpAnswer> {
  const { body } = answer;
  if (typeof body !== 'function') return answer;
  const pieces: Uint8Array[] = [];
  await body((bytes) => void pieces.push(bytes), signal).catch((cause: unknown) => {
    throw new ApiError('ServiceUnavailable', `the answer broke off: ${(cause as Error).message}`);
  });
  return { ...answer, body: pieces };
}

function acceptOf({ metadataOnly = false }: Listed, suffix: string): string {
  return metadataOnly
    ? `application/json;as=PartialObjectMetadata${suffix};g=meta.k8s.io;v=v1`
    : 'application/json';
}

function selectionOf({ fieldSelector, labelSelector }: Listed): Readonly<Record<string, string>> {
  return { ...(fieldSelector && { fieldSelector }), ...(labelSelector && { labelSelector }) };
}

function deleteOptions({ uid, resourceVersion, propagation, graceSeconds }: RemoveOptions): object {
  // JSON leaves out the fields that are undefined.
  return {
    kind: 'DeleteOptions',
    apiVersion: 'v1',
    preconditions: { uid, resourceVersion },
    propagationPolicy: propagation,
    gracePeriodSeconds: graceSeconds,
  };
}
