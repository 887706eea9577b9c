/**
 * Requests for the objects of one kind in one namespace. If the server refuses a request, the promise
 * rejects.
 */
import { until } from '../../../../testing/until.ts';
import { strategic } from './objects.ts';
import type { Cluster, Event, Json, Reply, Watched } from './open-cluster.ts';

/** In all methods, a name can include a subresource, as in `web/status`. */
export interface TypedClient {
  readonly path: string;
  /** Adds `apiVersion` and `kind` to the object. */
  readonly create: (object: Json) => Promise<Json>;
  readonly get: (name: string) => Promise<Json>;
  /** Null if the object does not exist. */
  readonly find: (name: string) => Promise<Json>;
  readonly list: (selector?: string) => Promise<readonly Json[]>;
  /** Lists the objects of all namespaces. */
  readonly listAll: (selector: string) => Promise<readonly Json[]>;
  readonly put: (name: string, object: Json) => Promise<Json>;
  /** Reads the object, changes it and writes it back. Starts again after a conflict. */
  readonly update: (name: string, change: (object: Json) => void) => Promise<Json>;
  /** Default: a strategic merge patch. */
  readonly patch: (name: string, body: Json, type?: string) => Promise<Json>;
  readonly remove: (name: string, options?: Json) => Promise<void>;
  readonly removeAll: (selector: string, options?: Json) => Promise<void>;
  /** Reads the object until the condition holds, and returns it. */
  readonly until: (name: string, holds: (object: Json) => unknown, limitSeconds?: number) => Promise<Json>;
  readonly untilGone: (name: string, limitSeconds?: number) => Promise<void>;
  /** Lists the objects until the condition holds, and returns them. */
  readonly untilList: (
    holds: (all: readonly Json[]) => unknown,
    selector?: string,
  ) => Promise<readonly Json[]>;
  /** Lists the objects, and watches them from the version of the list. */
  readonly follow: (selector?: string) => Promise<Followed>;
}

export interface Followed {
  readonly events: readonly Event[];
  /**
   * Waits for the next matching event, starting after the event that the previous call returned. Returns the
   * event's object.
   */
  readonly next: (type: string, holds?: (object: Json) => unknown) => Promise<Json>;
}

/** @param namespace '' for a kind without namespaces */
export function typedClient(
  cluster: Cluster,
  namespace: string,
  apiVersion: string,
  kind: string,
): TypedClient {
  const root = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  const resource = kind === 'Endpoints' ? 'endpoints' : `${kind.toLowerCase().replace(/s$/, 'se')}s`;
  const path = `${root}${namespace === '' ? '' : `/namespaces/${namespace}`}/${resource}`;
  const send = async (method: string, to: string, body?: Json): Promise<Json> =>
    accepted(await cluster.ask(method, to, { body }));
  const get = (name: string) => send('GET', `${path}/${name}`);
  const find = async (name: string): Promise<Json> => {
    const reply = await cluster.ask('GET', `${path}/${name}`);
    return reply.code === 404 ? null : accepted(reply);
  };
  const list = async (selector = '') => (await send('GET', selecting(path, selector))).items;
  return {
    path,
    get,
    find,
    list,
    create: (object) => send('POST', path, { apiVersion, kind, ...object }),
    listAll: async (selector) => (await send('GET', selecting(`${root}/${resource}`, selector))).items,
    put: (name, object) => send('PUT', `${path}/${name}`, { apiVersion, kind, ...object }),
    update: async (name, change) => {
      const reply = await until(`the update of ${name} has no conflict`, async () => {
        const body = await get(name.replace(/\/.*/, ''));
        change(body);
        const answer = await cluster.ask('PUT', `${path}/${name}`, { body });
        return answer.code !== 409 && answer;
      });
      return accepted(reply);
    },
    patch: async (name, body, type = strategic) =>
      accepted(await cluster.patch(`${path}/${name}`, body, type)),
    remove: (name, options) => send('DELETE', `${path}/${name}`, options),
    removeAll: (selector, options) => send('DELETE', selecting(path, selector), options),
    until: (name, holds, limitSeconds) => poll(`${kind} ${name}`, () => get(name), holds, limitSeconds),
    untilGone: async (name, limitSeconds) =>
      void (await until(`${kind} ${name} is gone`, async () => (await find(name)) === null, limitSeconds)),
    untilList: (holds, selector) => poll(resource, () => list(selector), holds),
    follow: async (selector = '') => {
      const { resourceVersion } = (await send('GET', selecting(path, selector))).metadata;
      const watch = (version: string) =>
        cluster.watch(`${selecting(path, selector)}&resourceVersion=${version}`);
      return await inOrder(watch, resourceVersion);
    },
  };
}

function accepted({ code, text, object }: Reply): Json {
  if (code >= 300) throw new Error(`${code} ${text}`);
  return object;
}

function selecting(path: string, selector: string): string {
  return `${path}?labelSelector=${encodeURIComponent(selector)}`;
}

/** If the time limit expires, the error shows the source code of the condition and the last status. */
function poll(
  what: string,
  read: () => Promise<Json>,
  holds: (value: Json) => unknown,
  limitSeconds?: number,
): Promise<Json> {
  const check = async (): Promise<Json> => {
    const value = await read();
    if (holds(value)) return value;
    throw new Error(Array.isArray(value) ? `${value.length} objects` : JSON.stringify(value.status));
  };
  return until(`${what}: ${holds}`, check, limitSeconds);
}

/** If the server ends the watch, `next` continues it after the last event, as client-go does. */
async function inOrder(watch: (version: string) => Promise<Watched>, first: string): Promise<Followed> {
  const watches = [await watch(first)];
  const events = () => watches.flatMap((one) => one.events).filter(({ type }) => type !== 'ERROR');
  let from = 0;
  return {
    get events() {
      return events();
    },
    next: (type, holds = () => true) =>
      until(`the watch sends ${type}: ${holds}`, async () => {
        if (watches.at(-1)?.hasEnded())
          watches.push(await watch(events().at(-1)?.object.metadata.resourceVersion ?? first));
        const index = events().findIndex(
          (event, at) => at >= from && event.type === type && holds(event.object),
        );
        if (index < 0) return null;
        from = index + 1;
        return events()[index]?.object;
      }),
  };
}
