import { existsSync, rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { dispatch } from '../../admin/methods.ts';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { localCall } from '../../admin/server.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { type ConfigReport, configWarnings } from '../../config/explain.ts';
import { makeDevice } from '../../machine/updates/testing/update.ts';
import { SystemMethods } from './system-methods.ts';

const status: ClusterStatus = {
  clusterName: 'edge',
  clusterId: null,
  highAvailability: false,
  survives: 0,
  reason: 'alone',
  leader: null,
  revision: 0,
  nodes: [],
  warnings: ['one'],
  self: { id: 'a', name: 'node-a', state: 'blank' },
};

function stage(problem: string | null = null) {
  const { device, directory } = makeDevice();
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const source: ConfigReport['sources'][number] = {
    name: 'bootPartition',
    title: 'The configuration on the boot partition',
    place: 'trivet.yaml',
    serves: 'kept',
    problem,
    note: null,
  };
  const config: ConfigReport = { state: 'waiting', changed: false, values: [], sources: [source] };
  return {
    device,
    methods: new SystemMethods(
      async () => status,
      {
        report: () => config,
        problems: () => listedProblems('SettingNotInForce', thisNode, configWarnings(config)),
      },
      device.paths,
    ),
  };
}

t.test('SystemMethods answers requests about the machine, and adds its state to the status', async (t) => {
  const { methods } = stage('trivet.yaml, line 3: …');
  const answer = (await dispatch(methods.handlers, localCall('status', {}))) as ClusterStatus;
  t.has(answer.system, { version: '1.0', slot: 'a', state: 'good', other: { slot: 'b', state: 'empty' } });
  t.match(answer.warnings, ['one', /development keys/, /boot partition cannot be used.*line 3/]);
  t.same(await dispatch(methods.handlers, localCall('update.status', {})), answer.system);
  t.match(await dispatch(methods.handlers, localCall('config.show', {})), {
    state: 'waiting',
    sources: [{ problem: /line 3/ }],
  });
  t.equal(
    dispatch(methods.handlers, localCall('kv.get', {})),
    null,
    'dispatch returns null for a method that is served elsewhere',
  );
});

t.test('SystemMethods reports an unreadable boot partition and an unknown slot', async (t) => {
  const { device, methods } = stage();
  rmSync(device.paths.bootPartition, { recursive: true });
  t.match(await dispatch(methods.handlers, localCall('update.status', {})), {
    state: 'unknown',
    problem: /cannot be read/,
  });
  writeFileSync(device.paths.slot, '');
  t.match(await dispatch(methods.handlers, localCall('update.status', {})), {
    slot: null,
    problem: /does not say which slot/,
  });
});

t.test('SystemMethods requests a factory reset only if the name is right', async (t) => {
  const { device, methods } = stage();
  const isMarked = (): boolean => existsSync(device.paths.factoryReset);
  t.match(await dispatch(methods.handlers, localCall('system.reset', {})), {
    done: false,
    plan: { name: 'node-a' },
  });
  await t.rejects(
    dispatch(methods.handlers, localCall('system.reset', { confirm: 'node-b' }))!,
    /not the name of this machine/,
  );
  t.equal(isMarked(), false);
  t.match(await dispatch(methods.handlers, localCall('system.reset', { confirm: 'node-a' })), { done: true });
  t.equal(isMarked(), true);
});

t.test('SystemMethods refuses a restart without --force if the cluster would lose its quorum', async (t) => {
  const { device, directory } = makeDevice();
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const voter = (id: string, online: boolean) => ({ id, name: id, role: 'voter', online });
  const member = (isThirdOnline: boolean) =>
    ({
      ...status,
      leader: 'a',
      nodes: [voter('a', true), voter('b', true), voter('c', isThirdOnline)],
      self: { id: 'a', name: 'node-a', state: 'member' },
    }) as unknown as ClusterStatus;
  const config = { report: () => null as never, problems: () => [] };
  const methods = (isThirdOnline: boolean) =>
    new SystemMethods(async () => member(isThirdOnline), config, device.paths);
  const ask = async (isThirdOnline: boolean, params: Record<string, unknown>): Promise<unknown> =>
    dispatch(methods(isThirdOnline).handlers, localCall('system.power', params));
  await t.rejects(ask(false, { action: 'reboot' }), {
    code: 'quorum',
    message: /1 of 3 voters remain, but 2 are needed.*--force/,
  });
  let isThirdOnline = true;
  const stopPods = async () => {
    isThirdOnline = false;
  };
  const slow = new SystemMethods(async () => member(isThirdOnline), config, device.paths, stopPods);
  await t.rejects(async () => dispatch(slow.handlers, localCall('system.power', { action: 'reboot' })), {
    code: 'quorum',
    message: /stays on, and starts its pods again/,
  });
  t.notOk(existsSync(device.paths.powerRequests.reboot));
  t.same(await ask(false, { action: 'reboot', force: true }), { name: 'node-a' });
  t.ok(existsSync(device.paths.powerRequests.reboot));
  t.same(await ask(true, { action: 'shutdown' }), { name: 'node-a' });
  t.ok(existsSync(device.paths.powerRequests.shutdown));
  await t.rejects(ask(true, { action: 'explode' }), { code: 'invalid' });
});

t.test('only a full operator who asks for them gets the logs of containers', async (t) => {
  const problems = () => [problemOf('JobFailed', 'Job a/b', { title: 'Failed.', log: 'private' })];
  const { handlers } = new SystemMethods(
    async () => status,
    { report: () => ({}) as ConfigReport, problems },
    stage('').device.paths,
  );
  const hasLog = async (role: 'full' | 'read', withLogs: boolean) =>
    JSON.stringify(await dispatch(handlers, { ...localCall('status', { withLogs }), role })).includes(
      'private',
    );
  t.same(
    [await hasLog('full', true), await hasLog('full', false), await hasLog('read', true)],
    [true, false, false],
  );
});
