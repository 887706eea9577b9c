/**
 * The metrics of requests, named like those of kube-apiserver: number, duration, size and concurrency.
 * (k8s.io/apiserver/pkg/endpoints/metrics)
 */
import type { Kinds } from '../handlers/kinds.ts';
import type { Around, Surrounded } from '../http/around.ts';
import type { HttpAnswer, HttpRequest } from '../http/exchange.ts';
import type { ResourceRequest } from '../request/request-info.ts';
import type { Resource } from '../resources/resource.ts';
import { type Cell, type Metric, openCounter, openGauge, openHistogram } from './metric-types.ts';

export interface RequestMetrics {
  /** Must be the outermost wrapper, so that it also counts requests that other wrappers refuse. */
  readonly around: Around;
  /**
   * Must be the innermost wrapper, so that it counts only requests that are being processed, not those that
   * wait.
   */
  readonly aroundWork: Around;
  readonly metrics: readonly Metric[];
}

const place = ['verb', 'group', 'version', 'resource', 'subresource', 'scope', 'component'];
const component = 'apiserver';
const secondBounds = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
];
const byteBounds = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];

/** @param nowMilliseconds a monotonic clock */
export function measureRequests(kinds: Kinds, nowMilliseconds: () => number): RequestMetrics {
  const families = openFamilies();
  const counted = new Map<string, Counted>();
  const around: Around = async (asked, run) => {
    const beganMilliseconds = nowMilliseconds();
    const answer = await run(asked.request);
    const seen = countedFor(asked, kinds);
    const key = Object.values(seen).join('\n');
    const cells = counted.get(key) ?? openCells(families, seen);
    if (counted.size < maxRemembered) counted.set(key, cells);
    const end = (): void => {
      const seconds = (nowMilliseconds() - beganMilliseconds) / 1000;
      cells.duration.observe(seconds);
      cells.objective?.observe(seconds);
    };
    cells.code(answer.code).add();
    const { body } = answer;
    if (typeof body === 'function') return { ...answer, body: followed(body, cells, end) };
    end();
    if (answer.code === 429 || answer.code === 504) cells.terminated(answer.code);
    if (seen.verb === 'GET' || seen.verb === 'LIST') cells.size.observe(lengthOf(body));
    return answer;
  };
  const aroundWork: Around = async (asked, run) => {
    const cell = families.inFlight.of(isReadOnly(asked.request) ? 'readOnly' : 'mutating');
    cell.add(1);
    try {
      return await run(asked.request);
    } finally {
      cell.add(-1);
    }
  };
  return { around, aroundWork, metrics: Object.values(families) };
}

/** The maximum number of label combinations whose cells are cached. */
const maxRemembered = 2_000;

interface Seen {
  readonly verb: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly scope: string;
  readonly dryRun: string;
  /** The kind of the objects that a watch reports. */
  readonly kind: string;
}

interface Counted {
  readonly code: (code: number) => Cell;
  readonly duration: Cell;
  /** Null for requests that last as long as the client wants. */
  readonly objective: Cell | null;
  readonly terminated: (code: number) => void;
  readonly size: Cell;
  readonly running: Cell;
  readonly events: Cell | null;
}

function openFamilies() {
  return {
    requests: openCounter({
      name: 'apiserver_request_total',
      help: 'Number of requests by verb, dry run, group, version, resource, scope, component and status code.',
      labels: ['verb', 'dry_run', ...place.slice(1), 'code'],
    }),
    durations: openHistogram(
      {
        name: 'apiserver_request_duration_seconds',
        help: 'Seconds until a request was answered; for a watch, until its end.',
        labels: ['verb', 'dry_run', ...place.slice(1)],
      },
      secondBounds,
    ),
    objectives: openHistogram(
      {
        name: 'apiserver_request_sli_duration_seconds',
        help: 'Seconds until a request was answered, without watches, logs and connections.',
        labels: place,
      },
      secondBounds.slice(2),
    ),
    terminations: openCounter({
      name: 'apiserver_request_terminations_total',
      help: 'Number of requests that were refused because of load, or took too long.',
      labels: [...place, 'code'],
    }),
    sizes: openHistogram(
      {
        name: 'apiserver_response_sizes',
        help: 'Bytes of the answers to GET and LIST requests, before compression.',
        labels: place,
      },
      byteBounds,
    ),
    inFlight: openGauge({
      name: 'apiserver_current_inflight_requests',
      help: 'Number of requests that are being processed, by kind: read-only or mutating.',
      labels: ['request_kind'],
    }),
    running: openGauge({
      name: 'apiserver_longrunning_requests',
      help: 'Number of running requests whose answer is a stream, such as watches.',
      labels: place,
    }),
    events: openCounter({
      name: 'apiserver_watch_events_total',
      help: 'Number of events that were sent to the clients of watches, including bookmarks.',
      labels: ['group', 'version', 'kind'],
    }),
  };
}

function openCells(families: ReturnType<typeof openFamilies>, seen: Seen): Counted {
  const { verb, group, version, resource, subresource, scope, dryRun, kind } = seen;
  const where = [group, version, resource, subresource, scope, component];
  const isLasting = verb === 'WATCH' || verb === 'CONNECT' || subresource === 'log';
  const codes = new Map<number, Cell>();
  return {
    code: (code) => {
      const cell = codes.get(code) ?? families.requests.of(verb, dryRun, ...where, String(code));
      codes.set(code, cell);
      return cell;
    },
    duration: families.durations.of(verb, dryRun, ...where),
    objective: isLasting ? null : families.objectives.of(verb, ...where),
    // A disruption budget also refuses with the code 429.
    terminated: (code) => {
      if (subresource !== 'eviction') families.terminations.of(verb, ...where, String(code)).add();
    },
    size: families.sizes.of(verb, ...where),
    running: families.running.of(verb, ...where),
    events: verb === 'WATCH' && kind !== '' ? families.events.of(group, version, kind) : null,
  };
}

/** Counts a stream as running until it ends. Each piece that a watch sends counts as one event. */
function followed(
  body: Extract<HttpAnswer['body'], (...words: never[]) => unknown>,
  { running, events }: Counted,
  end: () => void,
): HttpAnswer['body'] {
  return async (sink, signal) => {
    running.add(1);
    try {
      await body((bytes) => {
        events?.add();
        return sink(bytes);
      }, signal);
    } finally {
      running.add(-1);
      end();
    }
  };
}

/**
 * Requests for unknown resources get no labels of their own, because clients could invent any number of
 * names.
 */
function countedFor({ info, request }: Surrounded, kinds: Kinds): Seen {
  const none = { group: '', version: '', resource: '', subresource: '', scope: '', dryRun: '', kind: '' };
  if (info.kind === 'nonResource') {
    return { ...none, verb: methodOf(request), subresource: rootOf(info.path) };
  }
  const resource = kinds.resource(info);
  if (resource === null) return { ...none, verb: methodOf(request) };
  const { group, version, resource: plural } = info;
  const { kind } = resource;
  return {
    verb: verbOf(info, request),
    group,
    version,
    resource: plural,
    kind,
    subresource: subresourceOf(info, resource),
    scope: scopeOf(info),
    dryRun: request.query.get('dryRun') === 'All' ? 'All' : '',
  };
}

const connects: ReadonlySet<string> = new Set(['attach', 'exec', 'portforward', 'proxy']);

function verbOf({ verb, subresource }: ResourceRequest, request: HttpRequest): string {
  if (verb === 'proxy' || connects.has(subresource)) return 'CONNECT';
  switch (verb) {
    case 'create':
      return 'POST';
    case 'update':
      return 'PUT';
    case 'patch':
      return request.headers['content-type']?.startsWith('application/apply-patch') ? 'APPLY' : 'PATCH';
    case '':
      return methodOf(request);
    default:
      return verb.toUpperCase();
  }
}

function subresourceOf({ subresource }: ResourceRequest, { subresources }: Resource): string {
  return subresources.some(({ name }) => name === subresource) ? subresource : '';
}

function scopeOf({ name, namespace, verb }: ResourceRequest): string {
  if (name !== '' || verb === 'create') return 'resource';
  return namespace === '' ? 'cluster' : 'namespace';
}

const methods: ReadonlySet<string> = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']);

function methodOf({ method }: HttpRequest): string {
  return methods.has(method) ? method : 'other';
}

const roots: ReadonlySet<string> = new Set([
  '/api',
  '/apis',
  '/healthz',
  '/livez',
  '/metrics',
  '/openapi/v2',
  '/openapi/v3',
  '/readyz',
  '/version',
]);

function rootOf(path: string): string {
  const [first = '', second = ''] = path.split('/').slice(1);
  return [`/${first}`, `/${first}/${second}`].find((root) => roots.has(root)) ?? '';
}

function isReadOnly({ method }: HttpRequest): boolean {
  return method === 'GET' || method === 'HEAD' || method === 'OPTIONS';
}

function lengthOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}
