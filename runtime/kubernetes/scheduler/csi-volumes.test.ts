/** Follows CSI volumes through scheduler and controllers. The test plays the sidecars and the nodes. */

import { createHash } from 'node:crypto';
import t from 'tap';
import type { ApiObject } from '../api/objects/object-bytes.ts';
import { type Resource, refIn, resources } from '../client/object-ref.ts';
import { replicatedClass } from '../controllers/volumes/replicated-class.ts';
import '../controllers/csi/claim-events.ts';
import '../controllers/csi/run-attachments.ts';
import { namespaceOf, runControllers, runWorkloads } from '../controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../controllers/testing/virtual-time.ts';
import {
  awaitedProvisionerOf,
  selectedNodeAnnotation,
  selectedNodeOf,
} from '../controllers/volumes/external-volumes.ts';
import { localClass } from '../controllers/volumes/local-class.ts';
import { runScheduler } from './run-scheduler.ts';
import { testNode, testPod } from './testing/objects.ts';

t.setTimeout(120_000);
const {
  nodes,
  pods,
  persistentVolumeClaims: claims,
  persistentVolumes: volumes,
  volumeAttachments,
} = resources;
const driver = 'disks.example';
const cluster = await openVirtualCluster(t);
const { client } = cluster;
// Only the default roles are needed. The test itself decides about the health of nodes.
const bootstrap = runControllers(t, cluster);
await until(
  'the defaults exist',
  async () =>
    (await client.find(refIn(resources.priorityClasses, { name: 'system-node-critical' }))) &&
    client.find(refIn(resources.storageClasses, { name: 'local' })),
);
await bootstrap.stop();
const lead = (identity: string) => runWorkloads(t, cluster, { identity, runMore: runScheduler });
let leader = lead('first');

const ref = <Type>(of: Resource<Type>, name: string) => ({
  ...of,
  name,
  namespace: /pods|claims/.test(of.resource) ? 'd' : '',
});
const patch = (of: Resource<unknown>, name: string, body: object) =>
  client.patch(
    { ...ref(of, name), ...('status' in body && { subresource: 'status' }) },
    { kind: 'merge', body },
  );
const nameOf = (handle: string, node: string) =>
  `csi-${createHash('sha256')
    .update(handle + driver + node)
    .digest('hex')}`;
const attachment = (handle: string, node: string) =>
  client.find(ref(volumeAttachments, nameOf(handle, node)));
const untilEvent = (text: string) =>
  until(
    text,
    async () =>
      (await client.list({ ...resources.events, namespace: 'd' })).items.some(({ reason, message }) =>
        `${reason} ${message}`.includes(text),
      ),
    90,
  );
const use = (node: string, ...handles: string[]) =>
  patch(nodes, node, {
    status: { volumesInUse: handles.map((one) => `kubernetes.io/csi/${driver}^${one}`) },
  });
const addPod = (name: string, claimName: string, spec = {}) =>
  client.create(
    pods,
    testPod(name, { spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }], ...spec } }),
  );
const endPod = (name: string) => client.remove(ref(pods, name), { graceSeconds: 0 });
const pass = (seconds: number, end = clock.now() + seconds * 1000) =>
  until('time passes', () => clock.now() >= end, seconds + 5);
const lose = (node: string, key = 'node.kubernetes.io/unreachable') =>
  Promise.all([
    patch(nodes, node, { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }),
    patch(nodes, node, { spec: { taints: [{ key, effect: 'NoExecute' }] } }),
  ]);

function addClaim(name: string, mode = 'ReadWriteOnce', storageClassName = 'disks') {
  const spec = {
    accessModes: [mode],
    storageClassName,
    resources: { requests: { storage: '1Gi' } },
  };
  return client.create(claims, {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { name, namespace: 'd' },
    spec,
  } as ApiObject);
}

async function provision(
  { metadata: { name, namespace, uid }, spec: wanted }: Awaited<ReturnType<typeof addClaim>>,
  fsType = 'ext4',
) {
  const spec = {
    accessModes: wanted?.accessModes,
    capacity: { storage: '1Gi' },
    claimRef: { name, namespace, uid },
    csi: { driver, volumeHandle: name, fsType },
    persistentVolumeReclaimPolicy: 'Delete',
    volumeAttributesClassName: 'fast',
  };
  await client.create(volumes, {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: { name },
    spec,
  } as ApiObject);
}

await client.create(resources.namespaces, namespaceOf('d'));
await client.create(resources.storageClasses, {
  ...localClass,
  metadata: { name: 'disks' },
  provisioner: driver,
});
for (const name of 'abcde') {
  await client.create(nodes, testNode(name, { spec: { unschedulable: name !== 'b' } }));
  await patch(nodes, name, {
    metadata: { annotations: { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' } },
  });
}

await t.test('a pod gets its node after its volume, so the provisioner can refuse a node', async (t) => {
  const claim = await addClaim('data');
  await addPod('one', 'data');
  await untilEvent('ExternalProvisioning');
  const asked = await client.get(ref(claims, 'data'));
  t.same([selectedNodeOf(asked), awaitedProvisionerOf(asked)], ['b', driver]);
  t.notOk((await client.get(ref(pods, 'one'))).spec?.nodeName);
  for (const name of 'ab') await patch(nodes, name, { spec: { unschedulable: name === 'b' } });
  await patch(claims, 'data', { metadata: { annotations: { [selectedNodeAnnotation]: null } } });
  await until(
    'another node is selected',
    async () => selectedNodeOf(await client.get(ref(claims, 'data'))) === 'a',
  );
  await provision(claim);
  t.has(await until('it is to be attached', () => attachment('data', 'a')), {
    spec: { attacher: driver, source: { persistentVolumeName: 'data' } },
  });
});

await t.test('the answers of the attacher reach the pod and the Node', async (t) => {
  await patch(volumeAttachments, nameOf('data', 'a'), { status: { attachError: { message: 'no slot' } } });
  await untilEvent('FailedAttachVolume AttachVolume.Attach failed for volume "data" : no slot');
  await patch(volumeAttachments, nameOf('data', 'a'), { status: { attached: true, attachError: null } });
  await untilEvent('SuccessfulAttachVolume');
  const listed = await until(
    'it is listed',
    async () => (await client.get(ref(nodes, 'a'))).status?.volumesAttached,
  );
  t.same(listed, [{ name: `kubernetes.io/csi/${driver}^data`, devicePath: '' }]);
});

await t.test('the size of a growing claim is left to the resizer and the node', async (t) => {
  await patch(claims, 'data', { spec: { resources: { requests: { storage: '2Gi' } } } });
  await patch(volumes, 'data', { spec: { capacity: { storage: '2Gi' } } });
  await untilEvent('ExternalExpanding');
  await pass(2);
  t.has((await client.get(ref(claims, 'data'))).status, {
    capacity: { storage: '1Gi' },
    currentVolumeAttributesClassName: 'fast',
  });
});

await t.test('a volume moves only after it is unmounted and detached, also under a new leader', async (t) => {
  await use('a', 'data');
  await patch(volumeAttachments, nameOf('data', 'a'), { metadata: { finalizers: ['example.com/attacher'] } });
  await addPod('two', 'data', { nodeName: 'b' });
  await untilEvent('Multi-Attach error for volume "data" Volume is already used by pod(s) one');
  await leader.stop();
  t.same(leader.warnings, []);
  await endPod('one');
  leader = lead('second');
  await untilEvent('already exclusively attached');
  t.notOk((await attachment('data', 'a'))?.metadata.deletionTimestamp);
  await use('a');
  await until(
    'it is to be detached',
    async () => (await attachment('data', 'a'))?.metadata.deletionTimestamp,
  );
  await pass(2);
  t.notOk((await client.get(ref(nodes, 'a'))).status?.volumesAttached);
  t.equal(await attachment('data', 'b'), null);
  await patch(volumeAttachments, nameOf('data', 'a'), { metadata: { finalizers: null } });
  await until('it has moved', () => attachment('data', 'b'));
});

await t.test('a lost node keeps a volume until a person gives up its pod or the node', async (t) => {
  await provision(await addClaim('shared', 'ReadWriteMany'));
  for (const nodeName of 'abcd') {
    await addPod(nodeName, 'shared', { nodeName });
    await until('it is attached to a further node', () => attachment('shared', nodeName));
    await use(nodeName, 'shared', 'data');
  }
  await lose('b');
  await lose('c', 'node.kubernetes.io/out-of-service');
  await client.remove(ref(nodes, 'd'));
  for (const name of 'abcd') await endPod(name);
  const holders = async () =>
    (await Promise.all([...'abcd'].map((node) => attachment('shared', node))))
      .map((one) => one?.spec?.nodeName)
      .join('');
  await until('the nodes that were given up lose it', async () => (await holders()) === 'ab', 5);
  await pass(345);
  t.equal(await holders(), 'ab');
  await pass(35);
  t.equal(await holders(), 'a', 'a ready node is never forced');
  t.ok((await client.get(ref(pods, 'two'))).metadata.deletionTimestamp);
  t.ok(await attachment('data', 'b'), 'an evicted pod may still write');
});

await t.test('a lost node keeps a disk, although its pod has no grace period and is gone', async (t) => {
  await provision(await addClaim('hasty'));
  await use('b', 'data', 'hasty');
  const tolerations = [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 5 }];
  await addPod('hasty', 'hasty', { nodeName: 'b', tolerations, terminationGracePeriodSeconds: 0 });
  await until('it is attached', () => attachment('hasty', 'b'));
  await until('the pod is evicted', async () => !(await client.find(ref(pods, 'hasty'))));
  await pass(400);
  t.ok(await attachment('hasty', 'b'));
  await lose('b', 'node.kubernetes.io/out-of-service');
  await t.resolves(until('the taint frees the disk', async () => !(await attachment('hasty', 'b'))));
});

await t.test(
  'without attachments, a pod with a disk stays on a lost node, and one with a share moves',
  async (t) => {
    const tolerations = [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 1 }];
    for (const name of ['ext4', 'nfs']) {
      await provision(await addClaim(name), name);
      await addPod(name, name, { nodeName: 'e', tolerations });
    }
    await until('it is attached by default', () => attachment('nfs', 'e'));
    await use('e', 'nfs');
    await client.create(resources.csiDrivers, {
      kind: 'CSIDriver',
      apiVersion: 'storage.k8s.io/v1',
      metadata: { name: driver },
      spec: { attachRequired: false },
    });
    await until('the attachment is withdrawn', async () => !(await attachment('nfs', 'e')));
    await lose('e');
    await pass(10);
    t.ok((await client.get(ref(pods, 'nfs'))).metadata.deletionTimestamp);
    t.notOk((await client.get(ref(pods, 'ext4'))).metadata.deletionTimestamp);
  },
);

await t.test('a released volume is left to its provisioner', async (t) => {
  await client.remove(ref(claims, 'shared'));
  await pass(2);
  t.equal((await client.get(ref(volumes, 'shared'))).status?.phase, 'Released');
  t.same(leader.warnings, []);
});

await t.test('no other node gets a pod for a disk that is in use', async (t) => {
  await addPod('rival', 'ext4');
  await untilEvent('cannot mount a ReadWriteOnce disk');
  t.notOk((await client.get(ref(pods, 'rival'))).spec?.nodeName);
});

await t.test(
  'simultaneous pods of a replicated claim with ReadWriteMany get one node, and learn why',
  async (t) => {
    await client.create(nodes, testNode('f'));
    await client.create(resources.storageClasses, replicatedClass);
    const names = ['x', 'y', 'z'];
    for (const name of names) await addPod(name, 'many');
    await addClaim('many', 'ReadWriteMany', 'replicated');
    await untilEvent('SharedVolume All pods of the PVC "many"');
    await pass(3);
    const placed = await Promise.all(names.map((name) => client.get(ref(pods, name))));
    t.match(placed.map(({ spec }) => spec?.nodeName).join(''), /^(aaa|fff)$/);
  },
);
