/** Tests StatefulSets with a real API server. The test stands in for the nodes: it makes pods ready. */
import t, { type Test } from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import type { StatefulSetStatus } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';

t.setTimeout(60_000);

const labels = { app: 'db' };
const ref = { ...resources.statefulSets, namespace: 'd', name: 'db' };

async function start(t: Test, more: object = {}) {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  const { warnings } = runWorkloads(t, cluster);
  await client.create(resources.namespaces, namespaceOf('d'));
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i:1' }] } };
  const claim = {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
  await client.create(resources.statefulSets, {
    kind: 'StatefulSet',
    apiVersion: 'apps/v1',
    metadata: { name: 'db', namespace: 'd' },
    spec: {
      replicas: 3,
      serviceName: 'db',
      selector: { matchLabels: labels },
      template,
      volumeClaimTemplates: [claim],
      ...more,
    },
  } as ApiObject);
  const pods = async (): Promise<readonly ApiObject[]> =>
    (await client.list({ ...resources.pods, namespace: 'd' })).items;
  const names = async (): Promise<string> =>
    (await pods())
      .map(({ metadata }) => metadata.name)
      .sort()
      .join(' ');
  /** Reports all pods as ready. */
  const ready = async (): Promise<void> => {
    for (const pod of await pods()) {
      if (JSON.stringify(pod.status).includes('"Ready"')) continue;
      const lastTransitionTime = '2026-01-01T00:00:00Z';
      const status = {
        phase: 'Running',
        conditions: [{ type: 'Ready', status: 'True', lastTransitionTime }],
      };
      const at = { ...resources.pods, namespace: 'd', name: pod.metadata.name ?? '', subresource: 'status' };
      await client.patch(at, { kind: 'merge', body: { status } }).catch(() => {});
    }
  };
  const status = async (): Promise<StatefulSetStatus> => (await client.get(ref)).status as StatefulSetStatus;
  return { client, pods, names, ready, status, warnings };
}

t.test('a StatefulSet creates, updates and deletes its pods one after the other', async (t) => {
  const { client, pods, names, ready, status, warnings } = await start(t);
  for (const expected of ['db-0', 'db-0 db-1', 'db-0 db-1 db-2']) {
    await until(`the pods are ${expected}`, async () => (await names()) === expected);
    await ready();
  }
  await until('all pods are counted', async () => (await status()).readyReplicas === 3);
  const [first] = await pods();
  t.has(first, {
    metadata: {
      labels: { 'statefulset.kubernetes.io/pod-name': 'db-0', 'apps.kubernetes.io/pod-index': '0' },
    },
    spec: { hostname: 'db-0', subdomain: 'db' },
  });
  const claims = (await client.list({ ...resources.persistentVolumeClaims, namespace: 'd' })).items;
  t.same(claims.map(({ metadata }) => metadata.name).sort(), ['data-db-0', 'data-db-1', 'data-db-2']);

  const image = { spec: { template: { spec: { containers: [{ name: 'c', image: 'i:2' }] } } } };
  await client.patch(ref, { kind: 'strategic', body: image });
  const order: string[] = [];
  await until('all pods are updated', async () => {
    for (const { metadata, spec } of await pods()) {
      const isNew = JSON.stringify(spec).includes('i:2');
      if (isNew && !order.includes(metadata.name ?? '')) order.push(metadata.name ?? '');
    }
    await ready();
    const { updatedReplicas, currentRevision, updateRevision } = await status();
    return order.length === 3 && updatedReplicas === 3 && currentRevision === updateRevision;
  });
  t.same(order, ['db-2', 'db-1', 'db-0']);

  await client.patch(ref, { kind: 'merge', body: { spec: { replicas: 1 } } });
  await until('only the first pod is left', async () => (await names()) === 'db-0');
  t.equal((await client.list({ ...resources.persistentVolumeClaims, namespace: 'd' })).items.length, 3);
  t.same(warnings, []);
});

t.test('a parallel StatefulSet does not wait, and a partition keeps the old template', async (t) => {
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 2 } };
  const { client, pods, names, ready, status } = await start(t, {
    podManagementPolicy: 'Parallel',
    ordinals: { start: 5 },
    updateStrategy,
  });
  await until('all pods exist', async () => (await names()) === 'db-5 db-6 db-7');
  await ready();
  await until('all pods are counted', async () => (await status()).readyReplicas === 3);
  const image = { spec: { template: { spec: { containers: [{ name: 'c', image: 'i:2' }] } } } };
  await client.patch(ref, { kind: 'strategic', body: image });
  await until('the last pod is updated', async () => {
    await ready();
    return (await status()).updatedReplicas === 1;
  });
  await client.remove({ ...resources.pods, namespace: 'd', name: 'db-5' });
  await until('the first pod is replaced', async () => (await names()) === 'db-5 db-6 db-7');
  const updated = (await pods()).filter(({ spec }) => JSON.stringify(spec).includes('i:2'));
  t.same(
    updated.map(({ metadata }) => metadata.name),
    ['db-7'],
  );
});

t.test('the claims of a StatefulSet follow a changed retention policy', async (t) => {
  const { client, names, warnings } = await start(t, { podManagementPolicy: 'Parallel', replicas: 2 });
  const claims = { ...resources.persistentVolumeClaims, namespace: 'd' };
  const change = (spec: object) => client.patch(ref, { kind: 'merge', body: { spec } });
  const owned = (expected: string) =>
    until(`the owners of the claims are ${expected}`, async () => {
      const { items } = await client.list(claims);
      const kinds = items.map(
        ({ metadata }) => stringAt(listAt(metadata, 'ownerReferences')[0], 'kind') || 'none',
      );
      return kinds.join(' ') === expected;
    });
  await owned('none none');
  await change({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } });
  await owned('StatefulSet StatefulSet');
  await change({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Delete' } });
  await owned('none none');

  const second = { ...claims, name: 'data-db-1' };
  const hold = (finalizers: readonly string[]) =>
    client.patch(second, { kind: 'merge', body: { metadata: { finalizers } } });
  const { metadata } = await hold(['example.com/hold']);
  await change({ replicas: 1 });
  await until(
    'the claim is being deleted',
    async () => (await client.get(second)).metadata.deletionTimestamp,
  );
  await change({ replicas: 3 });
  await until('the pod waits until its old claim is gone', async () => (await names()) === 'db-0 db-2');
  await hold([]);
  await until('the pod exists', async () => (await names()) === 'db-0 db-1 db-2');
  t.not((await client.get(second)).metadata.uid, metadata.uid, 'the pod has a new claim');
  t.same(warnings, []);
});
