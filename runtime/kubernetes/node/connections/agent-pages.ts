/**
 * The pages of the node agent, for `nodes/proxy` and for the kubelet's port. The caller authorizes the
 * request. (pkg/kubelet/server/server.go)
 */

import { messageOf } from '../../../base/message-of.ts';
import { sharedResults } from '../../../base/shared-results.ts';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import type { HttpAnswer, HttpRequest } from '../../apiserver/http/exchange.ts';
import { localRequest } from '../../apiserver/http/local-request.ts';
import { compressed, jsonAnswer, takesGzip, textAnswer } from '../../apiserver/http/plain-answers.ts';
import { type MetricPage, metricsAnswer } from '../../apiserver/metrics/metric-page.ts';
import { masterUser } from '../../client/open-context.ts';
import type { NodeStats } from '../stats/node-stats.ts';

export type PageFolder = (name: string, query: URLSearchParams) => HttpAnswer | Promise<HttpAnswer>;

export interface AgentPagesOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly nodeName: () => string | null;
  /** The reason why this node cannot run containers now; '' if it can. */
  readonly problem: () => string;
  /** The names of the machine's logs. */
  readonly logs: readonly string[];
  /** Returns the pages that a component serves below this name; null if there are none. */
  readonly folder: (name: string) => PageFolder | null;
  /** Returns the parts of the page `/metrics/NAME`. */
  readonly metrics: (name: string) => readonly MetricPage[];
  readonly stats: (name: keyof NodeStats['documents']) => Promise<object>;
  /** Rejects with the reason if the log cannot be read, or if the number of lines is invalid. */
  readonly readLog: (name: string, lines: number | undefined) => Promise<string>;
}

/** @param path the part of the request's path after `/proxy` */
export type AskAgent = (path: string, request: HttpRequest) => Promise<HttpAnswer>;
type Page = () => HttpAnswer | Promise<HttpAnswer>;

/**
 * A measured page is reused for ten times as long as it took, up to this limit. So any number of clients
 * together cause little more work than one.
 */
const maxReuseMilliseconds = 5_000;
const pageNames =
  '/healthz, /pods, /runningpods, /stats/summary, /metrics, /metrics/{cadvisor,node,probes,resource}, /logs';

export function agentPages(options: AgentPagesOptions): AskAgent {
  const share = sharedResults<SharedAnswer>((took) => Math.min(10 * took, maxReuseMilliseconds));
  return async (path, request) => {
    if (request.method !== 'GET' && request.method !== 'HEAD')
      return textAnswer(405, '405 method not allowed: use GET\n');
    const name = nameOf(path, request.query);
    const page = measuredPage(options, name);
    if (page === null) return await answerOther(options, name, request);
    const shared = await share(name, async () => ({ plain: await page() }));
    if (!takesGzip(request.headers['accept-encoding'])) return shared.plain;
    shared.packed ??= compressed(shared.plain, 'gzip');
    return await shared.packed;
  };
}

interface SharedAnswer {
  readonly plain: HttpAnswer;
  packed?: Promise<HttpAnswer>;
}

function nameOf(path: string, query: URLSearchParams): string {
  const name = path.replace(/(?<!\/)\/+$/, '');
  if (name === '/metrics') return '/metrics/kubelet';
  return name === '/stats/summary' && query.get('only_cpu_and_memory') === 'true' ? '/stats/short' : name;
}

function measuredPage({ server, nodeName, metrics, stats }: AgentPagesOptions, name: string): Page | null {
  switch (name) {
    case '/pods':
      return () => askApi(server, '/api/v1/pods', { fieldSelector: `spec.nodeName=${nodeName()}` });
    case '/runningpods':
      return async () => jsonAnswer(200, await stats('runningPods'));
    case '/metrics/apiserver':
      return () => askApi(server, '/metrics');
    case '/metrics/slis':
      return () => askApi(server, name);
    case '/stats/summary':
      return async () => jsonAnswer(200, await stats('summary'));
    case '/stats/short':
      return async () => jsonAnswer(200, await stats('shortSummary'));
    case '/stats/usage':
      return async () => jsonAnswer(200, await stats('usage'));
  }
  const parts = metrics(/^\/metrics\/(.+)/.exec(name)?.[1] ?? '');
  if (parts.length === 0) return null;
  return async () => await metricsAnswer((await Promise.all(parts.map((part) => part()))).flat());
}

/** Takes nothing from the client's request, because other clients get the same answer. */
function askApi(server: AgentPagesOptions['server'], path: string, query = {}): Promise<HttpAnswer> {
  return server.handleAs(masterUser, localRequest({ path, query, signal: new AbortController().signal }));
}

async function answerOther(
  options: AgentPagesOptions,
  name: string,
  request: HttpRequest,
): Promise<HttpAnswer> {
  const { problem, logs } = options;
  if (name === '/healthz')
    return problem() === '' ? textAnswer(200, 'ok') : textAnswer(503, `no containers run: ${problem()}\n`);
  if (name === '/logs' && request.query.has('query')) return await answerQuery(options, request);
  if (name === '/logs') return textAnswer(200, logs.map((log) => `${log}\n`).join(''));
  const [, first = '', below = ''] = /^\/([^/]+)\/(.+)$/s.exec(name) ?? [];
  if (first === 'logs' && logs.includes(below)) return await answerLog(options, below, request);
  const folder = request.method === 'GET' ? options.folder(first) : null;
  if (folder !== null) return await folder(below, request.query);
  const all = [pageNames, ...logs.map((log) => `/logs/${log}`)].join(', ');
  return textAnswer(404, `404 page not found: the node agent has ${all}\n`);
}

/** Answers a kubelet's form of the request, `/logs?query=SERVICE`. */
async function answerQuery(options: AgentPagesOptions, request: HttpRequest): Promise<HttpAnswer> {
  const [name = '', ...more] = request.query
    .getAll('query')
    .map((one) => (one === 'kubelet' ? 'agent' : one));
  if (!options.logs.includes(name) || more.length > 0)
    return textAnswer(400, `query must name one of these logs: kubelet, ${options.logs.join(', ')}\n`);
  const filter = ['sinceTime', 'untilTime', 'pattern', 'boot'].find(
    (key) => request.query.has(key) && `${key}=${request.query.get(key)}` !== 'boot=0',
  );
  if (filter) return textAnswer(400, `${filter} is not supported: use tailLines, or "trivet logs"\n`);
  return await answerLog(options, name, request);
}

/** The memory of a run of `journalctl` and of its answer. */
const journalBytes = 8 * 1024 * 1024;

async function answerLog(
  { readLog }: AgentPagesOptions,
  name: string,
  { query, hold }: HttpRequest,
): Promise<HttpAnswer> {
  hold?.(journalBytes);
  const lines = query.get('tailLines');
  try {
    return textAnswer(200, await readLog(name, lines === null ? undefined : Number(lines)));
  } catch (error) {
    return textAnswer(503, `${messageOf(error)}\n`);
  }
}
