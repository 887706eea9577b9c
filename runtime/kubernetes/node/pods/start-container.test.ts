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
