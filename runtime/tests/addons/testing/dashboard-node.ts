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
import { problemOf } from '../../../base/problems/problem.ts';
import { Trigger } from '../../../base/repeat.ts';
import type { ComponentContext } from '../../../components/component.ts';
import { start } from '../../../components/dashboard/start.ts';
import { teamOf } from '../../../config/team.ts';
import { openCluster } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { until } from '../../../testing/until.ts';

export async function openDashboardNode(t: Test) {
  const { server, store, client } = await openCluster(t);
  const settings = { enabled: true, port: 0, tlsSecret: '' };
  /** A test changes these. `passed` and `jumped` are added to the monotonic clock and the wall clock. */
  const state = { obstacle: null as string | null, passed: 0, jumped: 0, ca: '' };
  const self = { id: '1', name: 'one', address: '127.0.0.1:7443', role: 'voter', online: true };
  const config = {
    team: teamOf([]),
    dataDirectory: t.testdirName,
    addons: { dashboard: settings },
    api: { address: '127.0.0.1', port: 6443, names: [] },
    peers: { port: 7443 },
    cluster: { name: 'kitchen' },
    localCopy: 'all',
  };
  const configChanges = new Trigger();
  const services = {
    store,
    server: {
      handleAs: (user, request) => (state.obstacle ? new Promise(() => {}) : server.handleAs(user, request)),
    } as ComponentContext['server'],
    serving: state,
    config: () => config,
    credentials: () => ({ clusterId: 'c', nodeId: '1', privateKey: 'key' }),
    members: {
      member: () => ({ ...self, addresses: ['127.0.0.1'] }),
      isTimeAgreed: () => true,
      ownRole: () => 'voter',
    },
    status: async () => ({
      self,
      nodes: [self],
      leader: state.obstacle ? null : '1',
      reason: null,
      warnings: ['The volume office/salaries is full.'],
      problems: [problemOf('SettingNotInForce', 'Cluster', 'The volume office/salaries is full.')],
    }),
    addons: async () => ({ addons: [], warnings: [] }),
    nodeName: () => 'one',
    runningNode: () => null,
    startThread: (role: string) => startWorker({ role }),
    clock: {
      ...realClock,
      now: () => performance.now() + state.passed,
      wallNow: () => Date.now() + state.jumped,
    },
    log: { info: () => {}, warn: (fields: object) => t.fail(JSON.stringify(fields)) },
  };
  const run = () => {
    const ended = new AbortController();
    return {
      ended,
      dashboard: start({ ...services, configChanges, signal: ended.signal } as unknown as ComponentContext),
    };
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
    client,
    settings,
    state,
    links,
    ask,
    dashboard: () => running.dashboard,
    configChanges,
    signIn: async ({ tokens }: DashboardLinks): Promise<string> =>
      JSON.parse((await ask('POST /api/session', tokens[0])).text).session,
    restart: async () => {
      await stop();
      running = run();
    },
  };
}
