/** The workloads that `compare.ts` runs against two programs. Each workload yields one figure. */
import type { ApiConnection, ApiTarget } from './api-client.ts';
import { ask, configMapOf, configMapsIn, createNamespace, type Request, watchPath } from './config-maps.ts';
import { measureRequests } from './measure-requests.ts';
import { measureFanOut, openWatches } from './measure-watches.ts';

export interface Round {
  readonly api: ApiConnection;
  readonly target: ApiTarget;
  readonly milliseconds: number;
}

export interface Measured {
  readonly figure: number;
  /** The number of requests that were sent. */
  readonly requests: number;
}

export interface Load {
  readonly name: string;
  readonly unit: 'a second' | 'ms';
  readonly measure: (round: Round) => Promise<Measured>;
}

const [created, changed, listed] = [configMapsIn('created'), configMapsIn('changed'), configMapsIn('listed')];
const listLength = 5_000;
/**
 * The number of objects that the loads update. This is several times the number of requests in flight, so
 * that two updates of one object rarely conflict.
 */
const changedCount = 256;
const watchers = 50;
/** With this many bytes of text, a ConfigMap has about 300 bytes. */
const textBytes = 150;

let lastNumber = 0;

function write(method: 'POST' | 'PUT', collection: string, name: string | null): Request {
  const number = ++lastNumber;
  const body = configMapOf({ name: name ?? `c${number}`, number, textBytes });
  return { method, path: method === 'PUT' ? `${collection}/${name}` : collection, body };
}

export function createRequest(): Request {
  return write('POST', created, null);
}

export function prepareCreates(api: ApiConnection): Promise<unknown> {
  return createNamespace(api, 'created');
}

/** Creates the objects that the loads read and change. */
export async function prepareLoads(api: ApiConnection): Promise<void> {
  await prepareCreates(api);
  for (const name of ['changed', 'listed']) await createNamespace(api, name);
  await createAll(
    api,
    Array.from({ length: changedCount }, (_, i) => write('POST', changed, `c${i}`)),
  );
  await createAll(
    api,
    Array.from({ length: listLength }, () => write('POST', listed, null)),
  );
}

async function createAll(api: ApiConnection, requests: readonly Request[]): Promise<void> {
  for (let at = 0; at < requests.length; at += 32)
    await Promise.all(requests.slice(at, at + 32).map((request) => ask(api, request)));
}

function throughput(verb: string, inFlight: number, request: (number: number) => Request): Load {
  return {
    name: `${verb}, ${inFlight} in flight`,
    unit: 'a second',
    measure: async ({ api, milliseconds }) => {
      const { perSecond, count } = await measureRequests(api, inFlight, milliseconds, request);
      return { figure: perSecond, requests: count };
    },
  };
}

function list(share: string, selector: string): Load {
  const request = { method: 'GET', path: `${listed}?labelSelector=${encodeURIComponent(selector)}` };
  return {
    name: `list of 5,000, selector for ${share}`,
    unit: 'ms',
    measure: async ({ api, milliseconds }) => {
      const { median, count } = await measureRequests(api, 1, milliseconds, () => request);
      return { figure: median, requests: count };
    },
  };
}

async function watchChanges({ api, target, milliseconds }: Round): Promise<Measured> {
  const watches = await openWatches(target, watchers, await watchPath(api, changed));
  const requests = Math.ceil(milliseconds / 5);
  try {
    const change = async (): Promise<void> => void (await ask(api, write('PUT', changed, 'c0')));
    return { figure: (await measureFanOut(watches, watchers, requests, change)).p99, requests };
  } finally {
    watches.close();
  }
}

export const loads: readonly Load[] = [
  throughput('create', 1, createRequest),
  throughput('create', 32, createRequest),
  throughput('get', 32, (number) => ({ method: 'GET', path: `${changed}/c${number % changedCount}` })),
  throughput('update', 32, (number) => write('PUT', changed, `c${number % changedCount}`)),
  list('a tenth', 'shard=3'),
  list('all', 'app=bench'),
  { name: `change seen by ${watchers} watchers, p99`, unit: 'ms', measure: watchChanges },
];

/** A real site is never busy for long, so its code is as cold as in these first seconds. */
export const coldMilliseconds = 2_000;
export const coldLoads: readonly Load[] = [1, 32].map((inFlight) =>
  throughput('cold: the first 2 s of POST', inFlight, createRequest),
);
