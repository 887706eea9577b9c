/** Runs pods while the API does not answer, and runs many pods at the same time. */
import { chmodSync, existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../testing/until.ts';
import { ApiError } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { resources } from '../client/object-ref.ts';
import { whyNoContainers } from './engine/testing/engine.ts';
import { openNode } from './testing/open-node.ts';

t.setTimeout(300_000);

t.test('the agent runs pods with a real containerd', { skip: whyNoContainers() }, async (t) => {
  let isDown = false;
  let removals = 0;
  const around = (api: ApiClient): ApiClient => {
    const unlessDown =
      <Words extends readonly unknown[], Result>(call: (...words: Words) => Promise<Result>) =>
      (...words: Words): Promise<Result> =>
        isDown ? Promise.reject(new ApiError('ServiceUnavailable', 'no majority')) : call(...words);
    return {
      ...api,
      find: unlessDown(api.find),
      patch: unlessDown(api.patch),
      post: unlessDown(api.post),
      remove: (...words) => {
        removals += 1;
        return unlessDown(api.remove)(...words);
      },
    };
  };
  const node = await openNode(t, { around });
  const { create, untilMain } = node;

  t.test('a node without pods has a directory for logs, which its group may read', async (t) => {
    const { logs } = node.directories;
    t.ok(existsSync(logs));
    chmodSync(logs, 0o700);
    node.restartAgent();
    await until('the group may read', () => (statSync(logs).mode & 0o777) === 0o750, 20);
  });

  t.test('a container starts again while the API does not answer', async (t) => {
    await node.createObject(resources.configMaps, {
      kind: 'ConfigMap',
      metadata: { name: 'settings' },
      data: { mode: 'fast' },
    });
    await create('web', ['sh', '-c', 'cat /etc/settings/mode; until [ -e /end ]; do usleep 1000; done'], {
      volumes: [{ name: 's', configMap: { name: 'settings' } }],
      main: { volumeMounts: [{ name: 's', mountPath: '/etc/settings' }] },
    });
    await untilMain('web', { ready: true });
    const running = async () => {
      const { containers } = await node.engine.client.listContainers({ filter: { state: { state: 1 } } });
      return containers[0];
    };
    isDown = true;
    const containerId = (await running())?.id ?? '';
    await node.engine.client.execSync({ containerId, cmd: ['touch', '/end'] });
    await until('the container runs again', async () => (await running())?.metadata?.attempt === 1, 20);
    t.match(await node.statusOf('web'), { containerStatuses: [{ restartCount: 0 }] });
    isDown = false;
    await untilMain('web', { restartCount: 1, ready: true });
  });

  t.test(
    'the agent does not repeat delete requests for a pod whose deletion waits for a finalizer',
    async (t) => {
      const ref = { ...resources.pods, namespace: 'd', name: 'web' };
      const finalizers = ['example.com/wait'];
      await node.api.patch(ref, { kind: 'merge', body: { metadata: { finalizers } } });
      removals = 0;
      await node.remove('web');
      const isEmpty = async () => (await node.engine.client.listPodSandbox({})).items.length === 0;
      await until('nothing runs', async () => (await isEmpty()) && removals > 0, 20);
      await create('next', ['sleep', '1000']);
      await untilMain('next', { ready: true });
      t.ok(removals <= 2, `the agent has sent ${removals} delete requests`);
      t.notOk(await node.isGone('web'));
      await node.api.patch(ref, { kind: 'merge', body: { metadata: { finalizers: null } } });
      await until('the pod is gone', () => node.isGone('web'), 20);
    },
  );

  t.test('after a restart, the agent removes the files of pods that no longer exist', async () => {
    const uid = crypto.randomUUID();
    const left = path.join(node.directories.pods, uid, 'volumes/data');
    mkdirSync(left, { recursive: true });
    writeFileSync(path.join(left, 'file'), '');
    node.restartAgent();
    await until('the directory is gone', () => !existsSync(path.join(node.directories.pods, uid)), 20);
    await untilMain('next', { ready: true, restartCount: 0 });
  });

  t.test('many pods start and end at the same time', async () => {
    const names = Array.from({ length: 24 }, (_, index) => `pod-${index}`);
    await Promise.all(
      names.map((name) => create(name, ['sleep', '1000'], { terminationGracePeriodSeconds: 2 })),
    );
    await until(
      'all pods are ready',
      async () => {
        const statuses = await Promise.all(names.map(node.statusOf));
        return statuses.every(({ containerStatuses }) => containerStatuses?.[0]?.ready === true);
      },
      120,
    );
    await Promise.all(names.map((name) => node.remove(name)));
    await until(
      'all pods are gone',
      async () => (await Promise.all(names.map(node.isGone))).every(Boolean),
      120,
    );
  });
});
