/** Runs the addon `dashboard` on loopback, with an API server in this process and a made-up status. */

import { once } from 'node:events';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import type { Test } from 'tap';
import type { DashboardLinks } from '../../../admin/dashboard.ts';
import { dispatch } from '../../../admin/methods.ts';
import { localCall } from '../../../admin/server.ts';
import { startWorker } from '../../../agent/core/start-worker.ts';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { problemOf } from '../../../base/problems/problem.ts';
import { start } from '../../../components/dashboard/start.ts';
import { openTestSite } from '../../../components/testing/test-site.ts';
import { until } from '../../../testing/until.ts';

export async function openDashboardNode(t: Test) {
  const site = await openTestSite(t);
  const settings = { enabled: true, port: 0, tlsSecret: '' };
  /** A test changes these. `passed` and `jumped` are added to the monotonic clock and the wall clock. */
  const state = { passed: 0, jumped: 0, ca: '' };
  const node = site.addNode('one', {
    addons: { dashboard: settings },
    api: { address: '127.0.0.1' },
    cluster: { name: 'kitchen' },
  });
  const full = 'The volume office/salaries is full.';
  const context = node.context({
    status: async () => ({
      ...node.status(),
      warnings: [full],
      problems: [problemOf('SettingNotInForce', 'Cluster', full)],
    }),
    startThread: (role) => startWorker({ role }),
    clock: {
      ...realClock,
      now: () => performance.now() + state.passed,
      wallNow: () => Date.now() + state.jumped,
    },
    log: createLog((line) => void t.fail(line), 'warn'),
  });
  const run = () => {
    const ended = new AbortController();
    return { ended, dashboard: start({ ...context, signal: ended.signal }) };
  };
  let running = run();
  let port = 0;
  const stop = async () => {
    running.ended.abort();
    await running.dashboard.stop?.('shutdown');
  };
  t.teardown(stop);
  const call = (method: string, params = {}) =>
    dispatch(running.dashboard.methods ?? {}, localCall(method, params));
  const links = async (params = {}) => {
    const answer = (await until('the page is served', () =>
      call('dashboard.links', params),
    )) as DashboardLinks;
    port = answer.port;
    return answer;
  };
  await links();
  state.ca = ((await call('certificates.ca')) as { certificate: string }).certificate;
  /** Verifies the certificate with `state.ca`. */
  const ask = async (line: string, token = '', more = {}) => {
    const [method, path] = line.split(' ');
    const headers = { authorization: `Bearer ${token}`, ...more };
    const request = https.request({
      host: '127.0.0.1',
      port,
      method,
      path,
      headers,
      ca: state.ca,
      agent: false,
    });
    const [answer] = await once(request.end(), 'response');
    return { code: answer.statusCode as number, headers: answer.headers, text: await text(answer) };
  };
  return {
    client: site.client,
    node,
    settings,
    state,
    links,
    ask,
    dashboard: () => running.dashboard,
    signIn: async ({ tokens }: DashboardLinks): Promise<string> =>
      JSON.parse((await ask('POST /api/session', tokens[0])).text).session,
    restart: async () => {
      await stop();
      running = run();
    },
  };
}
