/** Tests the controller with lagging informers, and with a server that refuses pods. */
import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { numberAt, objectAt } from '../../api/objects/read-path.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';

type Server = Pick<ApiServer, 'handleAs'>;

function replicaSet(replicas: number): ApiObject {
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
  return {
    kind: 'ReplicaSet',
    apiVersion: 'apps/v1',
    metadata: { name: 'web', namespace: 'd' },
    spec: { replicas, selector: { matchLabels: labels }, template },
  };
}

const ref = { ...resources.replicaSets, namespace: 'd', name: 'web' };

/** Delays every event of a watch. */
function withLateEvents(server: Server, milliseconds: number): Server {
  return {
    handleAs: async (user, request) => {
      const answer = await server.handleAs(user, request);
      const { body } = answer;
      if (typeof body !== 'function') return answer;
      return {
        ...answer,
        body: async (send, signal) => {
          let last: Promise<unknown> = Promise.resolve();
          await body((bytes) => {
            const due = new Promise<void>((resolve) => clock.after(milliseconds, resolve));
            last = last.then(() => due).then(() => send(bytes));
          }, signal);
          await last;
        },
      };
    },
  };
}

t.test('a ReplicaSet creates no pod twice if the informers are late', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client, server } = cluster;
  runControllers(t, cluster);
  const { warnings } = runWorkloads(t, { clock, server: withLateEvents(server, 300) });
  await client.create(resources.namespaces, namespaceOf('d'));
  await client.create(resources.replicaSets, replicaSet(40));
  const seen = new Set<string>();
  const pods = async () => {
    const { items } = await client.list({ ...resources.pods, namespace: 'd' });
    for (const { metadata } of items) seen.add(metadata.uid ?? '');
    return items;
  };
  const hasStatus = (replicas: number) =>
    until(`the status has ${replicas} replicas`, async () => {
      const found = (await pods()).length === replicas;
      return found && numberAt(await client.get(ref), 'status', 'replicas') === replicas;
    });
  await hasStatus(40);
  t.equal(seen.size, 40, 'no pod was created and deleted again');
  const [first] = await pods();
  await client.remove({ ...resources.pods, namespace: 'd', name: first?.metadata.name ?? '' });
  await until('the deleted pod is replaced', async () => (await pods()).length === 40 && seen.size > 40);
  await client.patch(ref, { kind: 'merge', body: { spec: { replicas: 7 } } });
  await hasStatus(7);
  t.equal(seen.size, 41, 'only one pod was replaced');
  t.same(warnings, []);
});

t.test(
  'a ReplicaSet sends only a few create requests if the server refuses its pods, and reports the reason',
  async (t) => {
    const cluster = await openVirtualCluster(t);
    const { client, server } = cluster;
    runControllers(t, cluster);
    let refused: number | null = 0;
    const strict: Server = {
      handleAs: async (user, request) => {
        if (refused === null || request.method !== 'POST' || !request.path.endsWith('/d/pods'))
          return await server.handleAs(user, request);
        refused += 1;
        const status = new ApiError('Forbidden', 'pods "web-" is forbidden: exceeded quota: q').toStatus();
        return { code: 403, headers: {}, body: [Buffer.from(JSON.stringify(status))] };
      },
    };
    runWorkloads(t, { clock, server: strict });
    await client.create(resources.namespaces, namespaceOf('d'));
    await client.create(resources.replicaSets, replicaSet(100));
    const failed = await until('the status has the reason', async () => {
      const { status } = await client.get(ref);
      return objectAt(status).conditions !== undefined && status;
    });
    const message = 'pods "web-" is forbidden: exceeded quota: q';
    t.match(failed, {
      conditions: [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message }],
    });
    t.ok((refused ?? 0) < 30, `${refused} requests were refused`);
    refused = null;
    await until('all pods exist, and the reason is gone', async () => {
      const { status } = await client.get(ref);
      return numberAt(status, 'replicas') === 100 && objectAt(status).conditions === undefined;
    });
  },
);

t.test(
  'a ReplicationController adopts a matching pod, creates the missing pods, and replaces a relabelled pod',
  async (t) => {
    const cluster = await openVirtualCluster(t);
    const { client, server } = cluster;
    runControllers(t, cluster);
    const { warnings } = runWorkloads(t, { clock, server });
    await client.create(resources.namespaces, namespaceOf('d'));
    const { spec } = replicaSet(3);
    const { selector, template } = spec as {
      selector: { matchLabels: Record<string, string> };
      template: object;
    };
    const { metadata } = replicaSet(3);
    const pod = {
      kind: 'Pod',
      apiVersion: 'v1',
      ...template,
      metadata: { name: 'own', namespace: 'd', labels: { app: 'web' } },
    };
    await client.create(resources.pods, pod);
    await client.create(resources.replicationControllers, {
      kind: 'ReplicationController',
      apiVersion: 'v1',
      metadata,
      spec: { replicas: 3, selector: selector.matchLabels, template },
    });
    const where = { ...resources.replicationControllers, namespace: 'd', name: 'web' };
    await until(
      'the ReplicationController has three pods',
      async () => numberAt(await client.get(where), 'status', 'replicas') === 3,
    );
    const list = async () => (await client.list({ ...resources.pods, namespace: 'd' })).items;
    t.equal((await list()).length, 3, 'the adopted pod counts as one of the three');
    const own = { ...resources.pods, namespace: 'd', name: 'own' };
    t.match(await client.get(own), { metadata: { ownerReferences: [{ kind: 'ReplicationController' }] } });
    await client.patch(own, { kind: 'merge', body: { metadata: { labels: { app: 'other' } } } });
    await until('a fourth pod replaces the released one', async () => (await list()).length === 4);
    t.notOk((await client.get(own)).metadata.ownerReferences, 'the released pod has no owner');
    t.same(warnings, []);
  },
);
