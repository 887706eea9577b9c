import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { until } from '../../../testing/until.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';
import { makeKubeletDirectories } from '../volumes/kubelet-layout.ts';
import { NodeDevices } from './node-devices.ts';
import { planDevices } from './plan-devices.ts';
import { registerAt, resource, servePlugin } from './testing/serve-plugin.ts';

t.setTimeout(180_000);

const main = { name: 'main', resources: { limits: { [resource]: '1' } } };
const podOf = (uid: string): Pod => ({ metadata: { uid }, spec: { containers: [main] } });

function openMachine(t: Test, pods: readonly Pod[] = []) {
  // The directory of the test would be too long for the path of a socket.
  const kubeletDirectory = mkdtempSync(path.join(tmpdir(), 'kubelet-'));
  const at = (name: string): string => path.join(kubeletDirectory, name);
  makeKubeletDirectories(kubeletDirectory);
  let ending = new AbortController();
  t.teardown(() => {
    ending.abort();
    rmSync(kubeletDirectory, { recursive: true });
  });
  const register = (change = {}) =>
    registerAt(at('device-plugins/kubelet.sock'), {
      version: 'v1beta1',
      endpoint: 'a.sock',
      resourceName: resource,
      ...change,
    });
  const startAgent = (bootId: string): NodeDevices => {
    ending.abort();
    ending = new AbortController();
    const parts = { pods: () => pods, onChange: () => {}, log: createLog(() => {}), signal: ending.signal };
    const devices = new NodeDevices({
      kubeletDirectory,
      checkpointFile: at('devices.json'),
      bootId,
      ...parts,
    });
    devices.listen();
    return devices;
  };
  const startPlugin = async (devices: NodeDevices, directory = 'device-plugins') => {
    const plugin = await servePlugin(at(`${directory}/a.sock`));
    t.teardown(plugin.close);
    if (directory === 'device-plugins') t.equal(await register(), 'OK');
    await untilHealthy(devices, 2);
    return plugin;
  };
  return { at, register, startAgent, startPlugin };
}

const untilHealthy = (devices: NodeDevices, count: number) =>
  until(`${count} devices are healthy`, async () => devices.counts()[resource]?.allocatable === count, 30);

t.test('the device of a plugin reaches a container', { skip: whyNoContainers() }, async (t) => {
  const machine = openMachine(t);
  const devices = machine.startAgent('boot');
  const plugin = await machine.startPlugin(devices);
  const node = await openNode(t, { grantDevices: devices.grant });
  const script = 'echo $SAMPLE $(stat -c %t:%T /dev/sample) $(head -c 3 /dev/sample | wc -c) $(cat /driver)';
  await node.create('user', ['sh', '-c', script], { main, restartPolicy: 'Never' });
  await node.untilPhase('user', 'Succeeded');
  t.match(await node.logOf('user'), 'full 1:7 3 127.0.0.1');
  t.same(plugin.calls, ['allocate full', 'preStart full']);
});

t.test('a device belongs to one pod until that pod ends, also after restarts', async (t) => {
  const pods = ['a', 'b', 'c'].map(podOf);
  const machine = openMachine(t, pods);
  let devices = machine.startAgent('first');
  let plugin = await machine.startPlugin(devices);
  const deviceOf = async (uid: string) => (await devices.grant(podOf(uid), main))[0]?.envs.SAMPLE;
  t.same(await Promise.all(['a', 'b'].map(deviceOf)), ['full', 'zero']);
  for (const [bootId, calls] of [
    ['first', ['preStart zero']],
    ['second', ['allocate zero', 'preStart zero']],
  ] as const) {
    devices = machine.startAgent(bootId);
    t.notOk(existsSync(machine.at('device-plugins/a.sock')), 'the plugin can notice the restart');
    plugin.close();
    await t.rejects(deviceOf('b'), { message: /plugin does not run/ });
    plugin = await machine.startPlugin(devices);
    await t.rejects(deviceOf('c'), { message: /needs 1, but 0 are healthy and free/ });
    t.equal(await deviceOf('b'), 'zero');
    t.same(plugin.calls, calls);
  }
  pods[0] = { ...podOf('a'), status: { phase: 'Succeeded' } };
  t.equal(await deviceOf('c'), 'full');
});

t.test('the counts follow the health of the devices of a plugin in plugins_registry', async (t) => {
  const machine = openMachine(t);
  const devices = machine.startAgent('boot');
  const plugin = await machine.startPlugin(devices, 'plugins_registry');
  plugin.report(['zero']);
  await untilHealthy(devices, 1);
  t.same(devices.counts(), { [resource]: { capacity: 2, allocatable: 1 } });
  t.match(await devices.grant(podOf('a'), main), [{ envs: { SAMPLE: 'zero' } }]);
  plugin.close();
  await untilHealthy(devices, 0);
});

t.test('an invalid registration is refused with its reason', async (t) => {
  const machine = openMachine(t);
  const devices = machine.startAgent('boot');
  t.match(await machine.register({ version: 'v1alpha' }), /only the API version v1beta1/);
  t.match(await machine.register({ resourceName: 'cpu' }), /DOMAIN\/NAME/);
  t.match(await machine.register({ endpoint: '../plugins/a.sock' }), /must name a socket in/);
  t.same(devices.counts(), {});
});

t.test('planDevices reuses the devices of init containers, but not those of sidecars', async (t) => {
  const initContainers = [{ name: 'side', restartPolicy: 'Always' }, { name: 'init' }];
  const pod = { metadata: { uid: 'a' }, spec: { initContainers, containers: [main] } };
  const devices = new Map(['free', 'side', 'init'].map((id) => [id, true]));
  const assignments = initContainers.map(({ name }) => ({ uid: 'a', container: name, ids: [name] }));
  t.same(planDevices({ pod, container: 'main', size: 2 }, devices, assignments), {
    available: ['free', 'init'],
    mustInclude: ['init'],
    size: 2,
  });
});
