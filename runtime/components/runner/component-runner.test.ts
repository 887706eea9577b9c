import { getEventListeners } from 'node:events';
import t, { type Test } from 'tap';
import { localCall } from '../../admin/server.ts';
import { createLog } from '../../base/logging/log.ts';
import { problemOf, sentencesOf } from '../../base/problems/problem.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { fakeClock, settle } from '../../testing/fake-clock.ts';
import type { Component, ComponentContext, ComponentModule, NodeServices, Server } from '../component.ts';
import { ComponentRunner, type Elect } from './component-runner.ts';

async function run(t: Test, components: readonly Component[], elect: Elect = async () => {}, node = {}) {
  const clock = fakeClock();
  const config = { node };
  const services = { clock, log: createLog(() => {}), config: () => config } as unknown as NodeServices;
  const runner = new ComponentRunner(components, services, elect);
  t.teardown(() => runner.close());
  const update = (): Promise<void> => {
    runner.update();
    return settle();
  };
  await update();
  return { runner, clock, update };
}

const component = (name: string, start: ComponentModule['start']): Component => ({
  name,
  load: async () => ({ start }),
});

t.test('a component is loaded, informed and stopped as the settings change', async (t) => {
  const events: string[] = [];
  const note = (event: string): void => void events.push(event);
  let isEnabled = false;
  const load = async (): Promise<ComponentModule> => {
    note('load');
    return {
      start: ({ configChanges, signal }) => {
        configChanges.listen(() => note('config'), signal);
        return { stop: note };
      },
    };
  };
  const { runner, update } = await run(t, [{ name: 'a', isEnabled: () => isEnabled, load }]);
  t.strictSame(events, []);
  await t.rejects(runner.answer('a', localCall('ping')), /"a" is not enabled/);
  for (isEnabled of [true, true, false, true]) await update();
  await runner.close();
  t.strictSame(events, ['load', 'config', 'disabled', 'load', 'shutdown']);
  await t.rejects(runner.answer('a', localCall('ping')), { code: 'unavailable', message: /is stopping/ });
});

t.test('a failing component is restarted with growing pauses, and reported', async (t) => {
  const starts: number[] = [];
  const failing = component('a', ({ clock }) => {
    if (starts.push(clock.now()) < 4) throw new Error('no\nluck');
    return {};
  });
  const { runner, clock } = await run(t, [
    failing,
    component('b', () => ({ problems: () => [problemOf('Test', 'b', 'of b')] })),
  ]);
  await t.rejects(runner.answer('a', localCall('ping')), /"a" has failed once/);
  await clock.advance(10_000);
  t.strictSame(starts, [0, 1_000, 3_000, 7_000]);
  t.match(runner.problems().map(sentencesOf), [/"a" has failed 3 times .*: no luck\. If/, /^of b$/]);
  t.strictSame(runner.failing(), ['a']);
  t.has(runner.problems()[0], { code: 'ComponentFailing', subject: 'Component a', isHealth: true });
  await clock.advance(20_000);
  t.has(runner.problems()[0], { code: 'ComponentRestarted', isHealth: false });
  await clock.advance(600_000);
  t.strictSame([runner.problems().map(sentencesOf), runner.failing()], [['of b'], []]);
});

t.test(
  'a component restarts with the component that it uses, and leads again in the same term',
  async (t) => {
    let fail = (): void => {};
    const terms: AbortSignal[] = [];
    const used = component('containers', ({ guard }) => {
      fail = guard(() => JSON.parse('{'));
      return {};
    });
    const user = component('user', async ({ use }) => {
      await use('containers');
      return { lead: ({ signal }) => void terms.push(signal) };
    });
    const { runner, clock } = await run(t, [{ ...user, lease: 'workloads' }, used]);
    const term = new AbortController();
    const ended = (): boolean[] => terms.map(({ aborted }) => aborted);
    runner.leadWorkloads({ signal: term.signal } as ControllerContext, {} as Server);
    const ofFirstRun = fail;
    ofFirstRun();
    await clock.advance(1_000);
    ofFirstRun();
    t.strictSame(ended(), [true, false]);
    t.strictSame(runner.failing(), ['containers']);
    term.abort();
    t.strictSame(ended(), [true, true]);
  },
);

t.test('use adds no listeners when a component repeats it', async (t) => {
  const { promise, resolve } = Promise.withResolvers<ComponentContext>();
  const user = component('user', (context) => {
    resolve(context);
    return {};
  });
  const { runner } = await run(t, [user, component('containers', () => ({}))]);
  const { use, signal } = await promise;
  const first = await use('containers');
  const listeners = getEventListeners(signal, 'abort').length;
  t.equal(await use('containers'), first);
  t.equal(getEventListeners(signal, 'abort').length, listeners);
  await runner.close();
  await t.rejects(use('containers'), 'a stopped component gets nothing');
});

t.test('a component stands for a lease of its own, and stops even if the release hangs', async (t) => {
  const leases: string[] = [];
  const elect: Elect = (name) => new Promise(() => leases.push(name));
  const all = [component('a', () => ({ lead: () => {} })), component('b', () => ({}))];
  const { runner, clock } = await run(t, all, elect);
  await Promise.all([runner.close(), clock.advance(2_000)]);
  t.strictSame(leases, ['a']);
});

t.test('addonStates tells the trial of an update which addons crash or wait', async (t) => {
  const addons = [
    component('a', () => JSON.parse('{')),
    component('b', () => ({ waitsFor: () => 'Its port is closed.' })),
    component('c', () => ({})),
    component('off', () => ({})),
  ].map((one) => ({ ...one, isEnabled: () => one.name !== 'off' }));
  const { runner } = await run(t, addons);
  t.strictSame(runner.addonStates(), { a: 'failing', b: 'waiting', c: 'working' });
});

t.test('a witness runs no addon, and stands for no lease', async (t) => {
  const events: string[] = [];
  const named = (name: string) =>
    component(name, () => {
      events.push(name);
      return { lead: () => {} };
    });
  const list = [
    named('basic'),
    { ...named('addon'), isEnabled: () => true },
    { ...named('heavy'), runsOnWitness: false },
  ];
  const { runner } = await run(t, list, async () => void events.push('lease'), { witness: true });
  t.strictSame(events, ['basic']);
  await t.rejects(runner.answer('addon', localCall('ping')), /is a witness/);
});

t.test('components that no pod needs wait for the pods, unless somebody asks for them', async (t) => {
  const started: string[] = [];
  const late = (name: string): Component => ({
    ...component(name, () => {
      started.push(name);
      return { methods: { ping: async () => name } as never };
    }),
    startsAfterPods: true,
  });
  const user = component('user', async ({ use }) => {
    await use('used' as never);
    return {};
  });
  const services = { clock: fakeClock(), log: createLog(() => {}), config: () => ({ node: {} }) };
  const all = [late('asked'), late('used'), late('other'), user];
  const runner = new ComponentRunner(all, services as unknown as NodeServices, async () => {});
  t.teardown(() => runner.close());
  const pods = Promise.withResolvers<void>();
  runner.holdUntil(pods.promise);
  runner.update();
  await settle();
  t.strictSame(started, ['used']);
  t.equal(await runner.answer('asked', localCall('ping')), 'asked');
  runner.update();
  await settle();
  t.strictSame(started, ['used', 'asked']);
  pods.resolve();
  await settle();
  t.strictSame(started, ['used', 'asked', 'other']);
});
