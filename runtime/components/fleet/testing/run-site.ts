/**
 * Runs the whole addon on three machines in this process, with a real API, and a clock that the test moves.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import { type AdminCall, serveAdminSocket } from '../../../admin/server.ts';
import type { Clock } from '../../../base/clock.ts';
import { jsonAnswer, textAnswer } from '../../../kubernetes/apiserver/http/plain-answers.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { namespaceOf } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import type { RunningComponent, Server } from '../../component.ts';
import { openSites } from '../../images/testing/open-sites.ts';
import { componentClient } from '../../runner/rights.ts';
import { start, userAgent } from '../start.ts';

const names = ['oslo-1', 'oslo-2', 'oslo-3'];

/** `oslo-1` leads. The administration socket and the logs of pods are simulated. */
export async function runSite(t: Test, siteKey: string) {
  const api = await openSites(t);
  const stores = names.map((name) => api.add(name));
  await api.client.create(resources.namespaces, namespaceOf('shop'));
  const { clock, tick } = steppedClock();
  const state = {
    calls: [] as string[],
    answer: async (_call: AdminCall): Promise<unknown> => ({ text: '' }),
    logOf: (_pod: string, _query: URLSearchParams) => '',
  };
  const machines = new Map<string, RunningComponent>();
  const handleAs: Server['handleAs'] = async (user, request) => {
    const pod = /pods\/(.*)\/log$/.exec(request.path)?.[1];
    if (pod) return textAnswer(200, state.logOf(pod, request.query));
    if (request.path.endsWith('/volumes.mayOffer')) return jsonAnswer(200, { result: false });
    return await api.server.handleAs(user, request);
  };
  for (const site of stores) {
    const { node } = site;
    const admin = { socket: `${node.config.dataDirectory}/socket` };
    node.configure({ admin, cluster: { siteKey, expect: 3 } });
    const agent = await serveAdminSocket(admin.socket, async (call) => {
      if (call.method === 'settings') return { settings: [] };
      state.calls.push(`${node.name} ${call.operator}: ${call.method} ${JSON.stringify(call.params)}`);
      return await state.answer(call);
    });
    t.teardown(() => agent.close());
    const addons = ['fleet', 'ingress', 'storage', 'alerts'].map((name) => ({ name, state: 'running' }));
    const running = await start(
      node.context({
        server: { handleAs },
        client: componentClient({ handleAs }, userAgent),
        clock,
        status: async () => ({
          ...node.status(),
          system: system as never,
          problems: (await machines.get(node.name)?.clusterProblems?.()) ?? [],
        }),
        addons: async () => ({ addons }) as never,
        use: async () => ({ site }) as never,
      }),
    );
    machines.set(node.name, running);
    node.running = { ...running, calls: Object.assign(site.calls, running.calls) };
  }
  const term = api.openTerm();
  machines.get(names[0]!)!.lead!(
    { ...term, clock, client: componentClient({ handleAs }, userAgent) },
    { handleAs },
  );
  const { client, lines } = api;
  return Object.assign(state, {
    cluster: api,
    client,
    lines,
    stores,
    machines,
    clock,
    tick,
    resign: term.end,
  });
}

const system = { name: 'shop', architecture: 'x86_64', target: 'generic', version: '1.4', state: 'good' };

/** `tick` moves the clock, and waits until the woken loops sleep again. A loop may also have ended. */
function steppedClock() {
  let now = 0;
  const timers = new Set<{ readonly at: number; readonly run: () => void }>();
  const clock: Clock = {
    now: () => now,
    wallNow: Date.now,
    after: (milliseconds, run) => {
      const timer = { at: now + milliseconds, run };
      timers.add(timer);
      return () => void timers.delete(timer);
    },
  };
  const tick = async (seconds: number): Promise<void> => {
    const [sleeping, limit] = [timers.size, performance.now() + 3_000];
    now += seconds * 1_000;
    for (const timer of timers) if (timer.at <= now + 50 && timers.delete(timer)) timer.run();
    do await sleep(5);
    while (timers.size < sleeping && performance.now() < limit);
  };
  return { clock, tick };
}
