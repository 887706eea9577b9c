import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { defaultClassFor } from '../../apiserver/admission/default-classes.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';
import { noProvisioner } from './find-volume.ts';
import { directoryFinalizer, localClass } from './local-class.ts';
import { dataAnnotation, enforceAnnotation } from './local-state.ts';
import { planBinding, planVolumePhase } from './plan-binding.ts';

t.setTimeout(60_000);

t.test(
  'a claim gets a local volume on the node of its first pod, grows, is lost, and is deleted',
  async (t) => {
    const cluster = await openVirtualCluster(t);
    const { client } = cluster;
    runControllers(t, cluster);
    const { warnings } = runWorkloads(t, cluster);
    await client.create(resources.namespaces, namespaceOf('d'));
    const claim = { ...resources.persistentVolumeClaims, namespace: 'd', name: 'data' };
    const spec = {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
      storageClassName: 'local',
    };
    await until('the class exists', () =>
      client.find({ ...resources.storageClasses, namespace: '', name: 'local' }),
    );
    await client.create(resources.persistentVolumeClaims, {
      kind: 'PersistentVolumeClaim',
      apiVersion: 'v1',
      metadata: { name: 'data', namespace: 'd' },
      spec,
    } as ApiObject);
    const node = { kind: 'Node', apiVersion: 'v1', metadata: { name: 'one' } };
    await client.create(resources.nodes, node);
    await client.create(resources.pods, {
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { name: 'p', namespace: 'd' },
      spec: {
        nodeName: 'one',
        containers: [{ name: 'c', image: 'i' }],
        volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }],
      },
    } as ApiObject);
    const bound = await until('the claim is bound', async () => {
      const found = await client.get(claim);
      return (found.status as { phase?: string }).phase === 'Bound' ? found : null;
    });
    t.match(bound, { status: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'] } });
    const { volumeName } = bound.spec as { volumeName: string };
    const volume = { ...resources.persistentVolumes, namespace: '', name: volumeName };
    await until('the volume is bound', async () => {
      const found = await client.get(volume);
      return (found.status as { phase?: string }).phase === 'Bound';
    });
    t.match(JSON.stringify(await client.get(volume)), '"values":["one"]');
    const body = {
      metadata: { annotations: { [enforceAnnotation]: 'true' } },
      spec: { resources: { requests: { storage: '2Gi' } } },
    };
    await client.patch(claim, { kind: 'merge', body });
    await until(
      'the claim has grown',
      async () => (await client.get(claim)).status?.capacity?.storage === '2Gi',
    );
    t.has((await client.get(volume)).metadata, body.metadata);

    await client.remove({ ...resources.nodes, namespace: '', name: 'one' });
    await until('the claim is lost', async () => (await client.get(claim)).status?.phase === 'Lost');
    await until('an event says what to do', async () =>
      /is lost: the node one.*trivet restore/.test(
        JSON.stringify(await client.list({ ...resources.events, namespace: 'd' })),
      ),
    );
    await client.create(resources.nodes, node);
    await client.patch(volume, {
      kind: 'merge',
      body: { metadata: { annotations: { [dataAnnotation]: 'present' } } },
    });
    await until('the data is back', async () => (await client.get(claim)).status?.phase === 'Bound');

    await client.remove({ ...resources.pods, namespace: 'd', name: 'p' }, { graceSeconds: 0 });
    await client.remove(claim);
    const deleted = await until('the volume waits for its node', async () => {
      const found = await client.get(volume);
      return found.metadata.deletionTimestamp === undefined ? null : found;
    });
    t.match(deleted.metadata.finalizers, [directoryFinalizer]);
    await client.remove({ ...resources.nodes, namespace: '', name: 'one' });
    await until('it does not wait for a removed node', async () => (await client.find(volume)) === null);
    t.same(warnings, []);
  },
);

t.test('a claim without a class gets the smallest volume that fits, or waits for one', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  runWorkloads(t, cluster);
  await client.create(resources.namespaces, namespaceOf('d'));
  for (const [name, storage] of [
    ['small', '1Gi'],
    ['large', '9Gi'],
    ['fitting', '5Gi'],
  ])
    await client.create(resources.persistentVolumes, {
      kind: 'PersistentVolume',
      apiVersion: 'v1',
      metadata: { name },
      spec: { capacity: { storage }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/data' } },
    } as ApiObject);
  await client.create(resources.persistentVolumeClaims, {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { name: 'data', namespace: 'd' },
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '2Gi' } },
      storageClassName: '',
    },
  } as ApiObject);
  await until('the claim has the volume', async () => {
    const { spec } = await client.get({ ...resources.persistentVolumeClaims, namespace: 'd', name: 'data' });
    return (spec as { volumeName?: string }).volumeName === 'fitting';
  });
  const [storage, accessModes] = ['20Gi', ['ReadWriteOnce']];
  await client.create(resources.persistentVolumeClaims, {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { name: 'early', namespace: 'd' },
    spec: { accessModes, resources: { requests: { storage } }, storageClassName: '' },
  });
  await client.create(resources.persistentVolumes, {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: { name: 'late' },
    spec: { capacity: { storage }, accessModes, hostPath: { path: '/data' } },
  });
  await until('the claim has the volume that was created later', async () => {
    const { spec } = await client.get({ ...resources.persistentVolumeClaims, namespace: 'd', name: 'early' });
    return (spec as { volumeName?: string }).volumeName === 'late';
  });
});

t.test('a pod gets claims for its ephemeral volumes, which are deleted with the pod', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  const { warnings } = runWorkloads(t, cluster);
  await client.create(resources.namespaces, namespaceOf('d'));
  const claimOf = (name: string) => ({ ...resources.persistentVolumeClaims, namespace: 'd', name });
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const foreign = {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { name: 'p-taken', namespace: 'd' },
    spec,
  };
  await client.create(resources.persistentVolumeClaims, foreign as ApiObject);
  const volume = (name: string) => ({
    name,
    ephemeral: { volumeClaimTemplate: { metadata: { labels: { of: 'p' } }, spec } },
  });
  await client.create(resources.pods, {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name: 'p', namespace: 'd' },
    spec: { containers: [{ name: 'c', image: 'i' }], volumes: [volume('scratch'), volume('taken')] },
  } as ApiObject);
  const made = await until('the claim exists', () => client.find(claimOf('p-scratch')));
  t.has(made, { metadata: { labels: { of: 'p' }, ownerReferences: [{ kind: 'Pod', name: 'p' }] } });
  const event = await until('an event explains the conflict', async () => {
    const { items } = await client.list({ ...resources.events, namespace: 'd' });
    return items.find(({ reason }) => reason === 'FailedBinding');
  });
  t.match(event.message, /^The PVC p-taken exists, but does not belong to this pod/);
  await client.remove({ ...resources.pods, namespace: 'd', name: 'p' }, { graceSeconds: 0 });
  await until('the claim is gone', async () => (await client.find(claimOf('p-scratch'))) === null);
  t.ok(await client.find(claimOf('p-taken')), 'the PVC of somebody else stays');
  t.same(warnings, []);
});

t.test('planVolumePhase releases a volume that was deleted before its claim', async (t) => {
  // If its phase stayed `Bound`, the volume would keep the finalizer that protects bound volumes.
  const volume = {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: { name: 'v', deletionTimestamp: '2026-01-01T00:00:00Z' },
    spec: { claimRef: { namespace: 'd', name: 'c', uid: 'u' }, persistentVolumeReclaimPolicy: 'Delete' },
    status: { phase: 'Bound' },
  } as unknown as ApiObject;
  const writes = planVolumePhase(volume, null);
  t.match(writes, [{ kind: 'update', object: { status: { phase: 'Released' } } }]);
  t.equal(writes.length, 1, 'the volume is not deleted a second time');
});

t.test(
  'planBinding waits for the first pod, and then uses a volume or provisioner on its node',
  async (t) => {
    const metadata = { name: 'c', namespace: 'd', uid: 'u' };
    const claim = { kind: 'PersistentVolumeClaim', apiVersion: 'v1', metadata, spec: {} };
    const volumes = ['a', 'b'].map((name) => {
      const nodeSelectorTerms = [{ matchExpressions: [{ key: name, operator: 'Exists' }] }];
      const spec = { nodeAffinity: { required: { nodeSelectorTerms } } };
      return { kind: 'PersistentVolume', apiVersion: 'v1', metadata: { name }, spec };
    });
    const plan = (provisioner: string, name: string | null) => {
      const node = name === null ? null : { name, labels: { [name]: '' } };
      return planBinding({ claim, volumes, storageClass: { ...localClass, provisioner }, node });
    };
    t.same(plan(noProvisioner, null), []);
    t.has(plan(noProvisioner, 'b'), [
      { object: { metadata: { name: 'b' }, spec: { claimRef: { uid: 'u' } } } },
    ]);
    t.same(plan(noProvisioner, 'c'), []);
    const annotations = {
      'volume.kubernetes.io/storage-provisioner': 'example.com/path',
      'volume.kubernetes.io/selected-node': 'c',
    };
    t.match(plan('example.com/path', 'c'), [{ object: { metadata: { annotations } } }]);
  },
);

t.test("a new local volume gets its class's mount options", async (t) => {
  const claim = { kind: 'PersistentVolumeClaim', apiVersion: 'v1', metadata: { name: 'c', uid: 'u' } };
  const storageClass = { ...localClass, mountOptions: ['noexec'] };
  const writes = planBinding({ claim, volumes: [], storageClass, node: { name: 'one', labels: {} } });
  t.has(writes, [{ object: { spec: { mountOptions: ['noexec'] } } }]);
});

t.test('the class of an earlier version learns to let claims grow', async (t) => {
  const cluster = await openVirtualCluster(t);
  const ref = { ...resources.storageClasses, namespace: '', name: 'local' };
  const { allowVolumeExpansion: _, ...earlier } = localClass;
  await cluster.client.create(resources.storageClasses, earlier as ApiObject);
  runControllers(t, cluster);
  t.ok(
    await until(
      'the class has changed',
      async () => (await cluster.client.get(ref)).allowVolumeExpansion === true,
    ),
  );
});

t.test('a claim that is older than the default class gets it, unless it wants no class', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const claims = { ...resources.persistentVolumeClaims, namespace: 'd' };
  await client.create(resources.namespaces, namespaceOf('d'));
  for (const [name, storageClassName] of [['classless', ''], ['early']]) {
    const spec = {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
      storageClassName,
    };
    await client.create(claims, {
      kind: 'PersistentVolumeClaim',
      apiVersion: 'v1',
      metadata: { name, namespace: 'd' },
      spec,
    } as ApiObject);
  }
  runControllers(t, cluster);
  runWorkloads(t, cluster);
  const classOf = async (name: string) => (await client.get({ ...claims, name })).spec?.storageClassName;
  await until('the claim has the class', async () => (await classOf('early')) === 'local');
  t.equal(await classOf('classless'), '');
});

t.test("a user's default class wins over local, also if it is not newer", async (t) => {
  const claim = { kind: 'PersistentVolumeClaim', apiVersion: 'v1', metadata: {} };
  t.equal(
    defaultClassFor(claim, [
      localClass,
      { ...localClass, metadata: { ...localClass.metadata, name: 'nas' } },
    ]),
    'nas',
  );
});
