/** Restarts the agent, the container engine and the machine while pods run. */
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../testing/until.ts';
import { resources } from '../client/object-ref.ts';
import { whyNoContainers } from './engine/testing/engine.ts';
import { openNode } from './testing/open-node.ts';

t.setTimeout(180_000);

t.test('the agent runs pods with a real containerd', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  const { create, statusOf, untilPhase, untilMain } = node;
  const { client, containerd } = node.engine;
  const untilEnded = async (name: string) => {
    const { containers } = await client.listContainers({});
    const id = containers.find(({ labels }) => labels['io.kubernetes.pod.name'] === name)?.id ?? '';
    await until(
      'the container has ended',
      async () => (await client.containerStatus({ containerId: id })).status?.state === 2,
    );
  };

  t.test('pods keep running while the agent and the engine restart, and exit codes are kept', async (t) => {
    const probe = { exec: { command: ['true'] }, periodSeconds: 1 };
    await create('web', ['sleep', '1000'], { main: { readinessProbe: probe } });
    await create('done', ['sh', '-c', 'exit 7'], { restartPolicy: 'Never' });
    await create('ending', ['sh', '-c', 'until [ -e /data/end ]; do usleep 1000; done; touch /data/ended'], {
      restartPolicy: 'Never',
      volumes: [{ name: 'data', emptyDir: {} }],
      main: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    });
    await untilMain('web', { ready: true });
    await untilPhase('ending', 'Running');
    await untilPhase('done', 'Failed');
    // The sandbox of `done` is stopped later, which changes a condition. So compare only its containers.
    const statuses = async () => [await statusOf('web'), (await statusOf('done')).containerStatuses];
    const before = await statuses();
    await containerd.kill();
    // This container ends while the engine does not run. Only its shim knows the exit code.
    const { uid = '' } = (await node.api.get({ ...resources.pods, namespace: 'd', name: 'ending' })).metadata;
    const data = path.join(node.directories.pods, uid, 'volumes/data');
    writeFileSync(path.join(data, 'end'), '');
    await until('the container ends', () => existsSync(path.join(data, 'ended')), 20);
    await containerd.start();
    node.restartAgent();
    await untilPhase('ending', 'Succeeded');
    t.match(await statusOf('ending'), {
      containerStatuses: [{ state: { terminated: { exitCode: 0, reason: 'Completed' } } }],
    });
    t.same(await statuses(), before);
  });

  t.test('after a reboot, only pods with restartPolicy Always start again, and others fail', async (t) => {
    const politely = 'trap "exit 0" TERM; while true; do sleep 0.1; done';
    await create('service', ['sh', '-c', politely], { terminationGracePeriodSeconds: 30 });
    await create('task', ['sh', '-c', politely], { restartPolicy: 'OnFailure' });
    await create('stubborn', ['sh', '-c', 'trap "" TERM; while true; do sleep 0.1; done'], {
      terminationGracePeriodSeconds: 86_400,
    });
    for (const name of ['service', 'task', 'stubborn']) await untilPhase(name, 'Running');
    await t.resolves(node.shutDown(), 'the shutdown does not wait for the whole grace period');
    for (const name of ['service', 'task', 'stubborn']) await untilEnded(name);
    node.restartAgent();
    await untilPhase('task', 'Failed');
    t.match(await statusOf('task'), { reason: 'Terminated', message: /node shutdown/ });
    await untilMain('service', { restartCount: 1, ready: true });
  });
});
