import { spawn } from 'node:child_process';
import { once } from 'node:events';
import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { runScript } from '../../../base/private-host/private-host.ts';
import { until } from '../../../testing/until.ts';
import { openCriClient } from './cri-client.ts';
import { cri } from './cri-messages.ts';
import { startEngine, startPod, whyNoContainers } from './testing/engine.ts';
import { startHelper } from './testing/start-helper.ts';

const dieDuringStart = `
  const [module, engine, socket, containerId] = process.argv.slice(1);
  const client = (await import(module)).openCriClient(engine, { socket, log: console });
  await client.startContainer({ containerId: 'only-connects' }).catch(() => {});
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), 1500);
  await client.startContainer({ containerId });`;

t.test('starts of containers', { skip: whyNoContainers() }, async (t) => {
  const engine = await startEngine();
  t.teardown(() => engine.close());
  const { client, containerd } = engine;
  const helper = await startHelper(engine);
  const create = async (name: string): Promise<string> =>
    (await startPod({ ...engine, client: { ...client, startContainer: async () => ({}) } }, name)).container;
  const settledState = (containerId: string) =>
    until('the start is over', async () => {
      const { status } = await client.containerStatus({ containerId });
      return status?.state !== cri.containerState.created && status?.state;
    });
  // The private host has its own processes, so this reaches only the shims of this test.
  const signalShims = (name: string) =>
    runScript(containerd.host, `kill -${name} $(grep -ls ^containerd-shim /proc/[0-9]*/comm | cut -d/ -f3)`);
  const stateAfterKill = async (name: string, helperSocket: string) => {
    const containerId = await create(name);
    await signalShims('STOP');
    const words = [import.meta.resolve('./cri-client.ts'), containerd.socket, helperSocket, containerId];
    const caller = spawn(process.execPath, ['--input-type=module', '-e', dieDuringStart, ...words]);
    t.same(await once(caller, 'exit'), [null, 'SIGKILL']);
    await signalShims('CONT');
    return settledState(containerId);
  };

  t.equal(await stateAfterKill('relayed', helper.socket), cri.containerState.running, 'outlive their caller');
  t.equal(await stateAfterKill('direct', '/nowhere'), cri.containerState.exited, 'but only with the helper');

  const alone = openCriClient(containerd.socket, { socket: '/nowhere', log: createLog(() => {}) });
  t.teardown(() => alone.close());
  const containerId = await create('no-helper');
  await alone.startContainer({ containerId });
  t.equal(await settledState(containerId), cri.containerState.running, 'do not depend on the helper');
});
