import t from 'tap';
import { until } from '../../testing/until.ts';
import { ApiError } from '../api/status.ts';
import { isExited, whyNoContainers } from './engine/testing/engine.ts';
import { serveRegistry } from './registries/testing/serve-registry.ts';
import { openNode } from './testing/open-node.ts';

const options = { skip: whyNoContainers(), timeout: 120_000 };
t.setTimeout(240_000);

t.test('a finished container does not run again when the engine has lost it', options, async (t) => {
  let isOffline = true;
  let hasSeenEnd = false;
  const node = await openNode(t, {
    around: (api) => ({
      ...api,
      patch: (...words) => {
        hasSeenEnd ||= JSON.stringify(words).includes('Succeeded');
        return isOffline ? Promise.reject(new ApiError('ServiceUnavailable', '')) : api.patch(...words);
      },
    }),
  });
  await node.create('job', ['echo', 'ran'], { restartPolicy: 'OnFailure' });
  await until('the job ends', async () => hasSeenEnd, 30);
  const { client } = node.engine;
  const [{ id = '', podSandboxId = '' } = {}] = (await client.listContainers({})).containers;
  t.ok(await isExited(node.engine, id));
  await node.shutDown();
  await client.removePodSandbox({ podSandboxId });
  isOffline = false;
  node.restartAgent();
  await node.untilPhase('job', 'Succeeded');
  t.equal((await node.logOf('job')).match(/ran/g)?.length, 1);
});

t.test('a new pod gets the last image of its namespace while the registry is off', options, async (t) => {
  let refusals = 0;
  const node = await openNode(t, {
    around: (api) => ({
      ...api,
      create: (resource, object) =>
        object.reason === 'UsingLastImage' && refusals++ === 0
          ? Promise.reject(new ApiError('ServiceUnavailable', ''))
          : api.create(resource, object),
    }),
  });
  let image = '';
  await t.test('with the registry', async (t) => {
    image = `${(await serveRegistry(t, node.engine, { name: 'site' })).host}/shop:latest`;
    await node.create('first', ['true'], { restartPolicy: 'Never', main: { image } });
    await node.untilEvent(/^Created/);
  });
  await node.remove('first');
  await until('the pod is gone', () => node.isGone('first'), 30);
  node.restartAgent();
  await node.create('second', ['true'], { restartPolicy: 'Never', main: { image } });
  await t.resolves(node.untilEvent(/^UsingLastImage: .*shop@sha256:/), 'the event outlasts an outage');
});
