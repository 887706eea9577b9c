/**
 * Answers requests to `nodes/proxy` that are for the node agent. The agent has only some of the pages that a
 * kubelet serves. (pkg/kubelet/server/server.go)
 */

import { messageOf } from '../../../base/message-of.ts';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import type { HttpAnswer, HttpRequest } from '../../apiserver/http/exchange.ts';
import { textAnswer } from '../../apiserver/http/plain-answers.ts';
import { type MetricPage, metricsAnswer } from '../../apiserver/metrics/metric-page.ts';
import { masterUser } from '../../client/open-context.ts';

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
  /** Rejects with the reason if the log cannot be read, or if the number of lines is invalid. */
  readonly readLog: (name: string, lines: number | undefined) => Promise<string>;
}

/** Sends a request to this node's API server, and returns the answer as the page. */
type Ask = (path: string, query?: Readonly<Record<string, string>>) => Promise<HttpAnswer>;
type Page = (options: AgentPagesOptions, ask: Ask) => Promise<HttpAnswer>;

const pages: Readonly<Record<string, Page>> = {
  '/healthz': async ({ problem }) =>
    problem() === '' ? textAnswer(200, 'ok') : textAnswer(503, `no containers run: ${problem()}\n`),
  '/logs': async ({ logs }) => textAnswer(200, logs.map((name) => `${name}\n`).join('')),
  '/metrics': (_, ask) => ask('/metrics'),
  '/pods': ({ nodeName }, ask) => ask('/api/v1/pods', { fieldSelector: `spec.nodeName=${nodeName()}` }),
};

/** @param path the part of the request's path after `/proxy` */
export async function answerAgentPage(
  options: AgentPagesOptions,
  path: string,
  request: HttpRequest,
): Promise<HttpAnswer> {
  const name = path.replace(/\/+$/, '');
  const [, first = '', below] = /^\/([^/]+)\/(.+)$/s.exec(name) ?? [];
  const folder = request.method === 'GET' ? options.folder(first) : null;
  if (folder !== null && below !== undefined) return folder(below, request.query);
  const parts = first === 'metrics' ? options.metrics(below ?? '') : [];
  if (parts.length > 0) return await metricsAnswer((await Promise.all(parts.map((part) => part()))).flat());
  const log = options.logs.find((one) => name === `/logs/${one}`);
  const page = log === undefined ? pages[name] : () => answerLog(options, log, request);
  if (page === undefined) {
    const all = [...Object.keys(pages), ...options.logs.map((one) => `/logs/${one}`)].join(', ');
    return textAnswer(404, `404 page not found: the node agent has ${all}\n`);
  }
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return textAnswer(405, '405 method not allowed: use GET\n');
  const { rawQuery: _, ...rest } = request;
  return await page(options, (asked, query = {}) =>
    options.server.handleAs(masterUser, {
      ...rest,
      method: 'GET',
      path: asked,
      query: new URLSearchParams(query),
    }),
  );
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
