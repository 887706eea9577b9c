import t from 'tap';
import { until } from '../../../testing/until.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(180_000);

t.test('the next agent unmounts the read-only copies of a start', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  node.shell('mkdir /var/r; echo kept >/var/r/file');
  const { client } = node.engine;
  const { startContainer } = client;
  const asked = Promise.withResolvers<{ containerId: string }>();
  // This agent never gets an answer, as if it had been killed.
  Object.assign(client, {
    startContainer: (request: { containerId: string }) => new Promise(() => asked.resolve(request)),
  });
  node.restartAgent();
  await node.create('reader', ['sh', '-c', 'cat /v/file; sleep 1000'], {
    volumes: [{ name: 'v', hostPath: { path: '/var/r' } }],
    main: { volumeMounts: [{ name: 'v', mountPath: '/v', readOnly: true, recursiveReadOnly: 'Enabled' }] },
  });
  const request = await asked.promise;
  Object.assign(client, { startContainer });
  node.restartAgent();
  await node.output('other', 'true');
  const hasCopy = () => node.shell('cat /proc/self/mountinfo').includes('0-read-only');
  t.ok(hasCopy(), 'the copy stays while the start may need it');
  await startContainer(request);
  await node.untilMain('reader', { ready: true, restartCount: 0 });
  await until('the file is read', async () => (await node.logOf('reader')).includes('kept'), 20);
  await until('the copy is unmounted', () => !hasCopy(), 20);
});

t.test('a failed start counts, even if it looks abandoned', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  // containerd quotes the missing program in its error.
  const command = ['context canceled'];

  t.test('a pod that never restarts fails', async () => {
    await node.create('once', command, { restartPolicy: 'Never' });
    await node.untilPhase('once', 'Failed');
  });

  t.test('another pod counts its restarts', async () => {
    await node.create('always', command);
    await node.untilMain('always', { restartCount: 1 });
  });

  t.test('the next agent keeps the result', async (t) => {
    node.restartAgent();
    await node.output('other', 'true');
    t.has(await node.statusOf('once'), {
      phase: 'Failed',
      containerStatuses: [{ state: { terminated: { reason: 'StartError' } } }],
    });
  });
});
