import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { status } from '@grpc/grpc-js';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { hashOf } from './plan-volume.ts';
import { openCsi } from './testing/open-csi.ts';

t.setTimeout(120_000);
const volumeOf = (csi = {}, spec = {}) => ({
  metadata: { name: 'pv' },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '2Gi' },
    claimRef: { namespace: 'd', name: 'data' },
    csi: { driver: 'disk', volumeHandle: 'h', ...csi },
    ...spec,
  },
});
const own = { namespace: '', name: 'n1' };
const node = { ...resources.nodes, ...own };

t.test('the CSINode follows a driver, also to another ID', async (t) => {
  const { api, driver, startDriver, later, gate } = await openCsi(t);
  const listed = async () => (await api.find({ ...resources.csiNodes, ...own }))?.spec?.drivers ?? [];
  t.strictSame(await until('it is listed', async () => (await listed())[0]), {
    name: 'disk',
    nodeID: 'id-1',
    topologyKeys: ['zone'],
    allocatable: { count: 3 },
  });
  t.has((await api.get(node)).metadata.labels, { zone: 'a' });
  driver.close();
  await until('it is gone', async () => (await listed()).length === 0);
  await startDriver({ name: 'astray', zone: 'b' });
  await startDriver({ name: 'disk', nodeId: 'id-2' });
  await later('it is back', async () => (await listed())[0]?.nodeID === 'id-2');
  t.match((await later('a problem', () => gate().problems()[0])).advice, /astray.*zone=b.*Remove that label/);
});

t.test('a volume is in use from before its attachment until it is unstaged', async (t) => {
  const { api, create, driver, provide, failureOf, gate, later, at, asked } = await openCsi(t, {});
  const inUse = async () => (await api.get(node)).status?.volumesInUse ?? [];
  const volume = volumeOf({ fsType: 'ext4', nodeStageSecretRef: { namespace: 'd', name: 's' } });
  await create(resources.secrets, 'Secret', 's', { stringData: { key: 'ä' } }, 'd');
  t.match(await failureOf(provide('a', volume)), /not attached/);
  t.strictSame([await inUse(), driver.calls], [['kubernetes.io/csi/disk^h'], []]);
  const spec = { attacher: 'disk', nodeName: 'n1', source: { persistentVolumeName: 'pv' } };
  const made = await create(resources.volumeAttachments, 'VolumeAttachment', `csi-${hashOf('hdiskn1')}`, {
    spec,
  });
  const done = { attached: true, attachmentMetadata: { lun: '4' } };
  await api.update(resources.volumeAttachments, { ...made, spec, status: done }, 'status');
  t.match(await failureOf(provide('a', volume)), /not attached/, 'the controller may be detaching it');
  const body = { status: { volumesAttached: [{ name: 'kubernetes.io/csi/disk^h', devicePath: '' }] } };
  await api.patch({ ...node, subresource: 'status' }, { kind: 'merge', body });
  const [first] = await Promise.all([provide('a', volume), provide('b', volume)]);
  t.has(driver.last.Stage, { publishContext: { lun: '4' }, secrets: { key: 'ä' } });
  t.has(await first.measure?.(), { capacityBytes: 10, usedBytes: 3 });
  t.strictSame(
    asked.flatMap((one) => (one.operation === 'shareWithGroup' ? one.onRootMismatch : [])),
    [false, true],
  );
  await gate().release('a');
  driver.faults.set('Unstage', status.INTERNAL);
  await gate().release('b');
  t.match((await later('a problem', () => gate().problems()[0])).title, /release the volume h/);
  t.strictSame(driver.calls.slice(0, 6), [
    'Stage',
    'Publish',
    'Publish',
    'Unpublish',
    'Unpublish',
    'Unstage',
  ]);
  t.equal((await inUse()).length, 1);
  driver.faults.clear();
  await later('it is free', async () => (await inUse()).length === 0);
  t.strictSame([readdirSync(at('csi')), readdirSync(at('marks')), gate().problems()], [[], [], []]);
});

t.test(
  'mounts are found again after a restart of the agent, and made again after one of the machine',
  async (t) => {
    const csi = await openCsi(t);
    const { path } = await csi.provide('a', volumeOf());
    csi.driver.close();
    csi.restartAgent();
    t.has(await csi.provide('a', volumeOf()), { path }, 'a container restarts without the driver');
    csi.mounts.clear();
    rmSync(csi.at('marks'), { recursive: true });
    csi.restartAgent();
    t.match(await csi.failureOf(csi.provide('a', volumeOf())), /not found in the list of registered/);
    const driver = await csi.startDriver();
    await csi.provide('a', volumeOf());
    t.strictSame(driver.calls, ['Stage', 'Publish']);
    driver.close();
    csi.restartAgent();
    t.strictSame(csi.gate().pods(), ['a']);
    await t.rejects(csi.gate().release('a'), /does not run on this node/);
    await csi.startDriver();
    await csi.gate().shutDown('a');
    t.equal(csi.mounts.size, 0);
  },
);

t.test('a container never gets the directory below a mount that has disappeared', async (t) => {
  const { provide, mounts, driver } = await openCsi(t);
  const { path } = await provide('a', volumeOf());
  mounts.clear();
  driver.faults.set('Stage', 'nothing');
  await t.rejects(provide('a', volumeOf()), /mount has disappeared/);
  await t.rejects(provide('b', volumeOf()), /mount has disappeared/);
  driver.faults.clear();
  await provide('a', volumeOf());
  t.ok(mounts.has(path));
});

t.test('a driver whose mounts do not reach the node starts no writer, and no file is erased', async (t) => {
  const { provide, driver, at, gate } = await openCsi(t);
  driver.faults.set('Publish', 'nothing');
  await t.rejects(provide('a', volumeOf()), /mounted nothing.*Bidirectional/);
  const target = at('kubelet/pods/a/volumes/kubernetes.io~csi/pv/mount');
  mkdirSync(target);
  writeFileSync(`${target}/file`, '');
  await t.rejects(provide('a', volumeOf()), /mounted nothing.*Bidirectional/);
  await gate().release('a');
  const found = at('kubelet/plugins/kubernetes.io/csi/lost+found');
  t.ok(existsSync(`${found}/${readdirSync(found)}/file`));
});

t.test('only a call that may have had an effect is undone', async (t) => {
  const { provide, driver, gate, at } = await openCsi(t);
  for (const [code, calls] of [
    [status.INVALID_ARGUMENT, ['Stage']],
    [status.DEADLINE_EXCEEDED, ['Stage', 'Unstage']],
  ] as const) {
    driver.faults.set('Stage', code);
    await t.rejects(provide('a', volumeOf()), /CSI driver disk, NodeStageVolume: broken/);
    await gate().release('a');
    await until('nothing is left', () => readdirSync(at('csi')).length === 0);
    t.strictSame(driver.calls.splice(0), calls);
  }
});

t.test('a hanging driver is called once, and stops no other driver', async (t) => {
  const { provide, driver, failureOf, startDriver, create, mounts } = await openCsi(t);
  await create(resources.csiDrivers, 'CSIDriver', 'other', { spec: { attachRequired: false } });
  await startDriver({ name: 'other' });
  driver.faults.set('Stage', 'hang');
  for (const uid of ['a', 'a', 'b']) t.match(await failureOf(provide(uid, volumeOf())), /still working/);
  const device = await provide('c', volumeOf({ driver: 'other' }, { volumeMode: 'Block' }));
  t.strictSame([device.kind, mounts.has(device.path)], ['device', true]);
  await until('it was called', () => driver.calls.length > 0);
  t.strictSame(driver.calls, ['Stage']);
});

for (const end of ['ended', 'was killed'])
  t.test(`the volumes of an uninstalled driver that ${end} are unmounted without it`, async (t) => {
    const { api, provide, driver, gate, later, mounts } = await openCsi(t);
    await provide('a', volumeOf());
    if (end === 'ended') driver.close();
    else for (const call of ['', 'Unpublish']) driver.faults.set(call, status.UNAVAILABLE);
    await api.remove({ ...resources.csiDrivers, namespace: '', name: 'disk' });
    await t.rejects(gate().release('a'), /CSI driver disk/);
    await later('the pod is free', () =>
      gate()
        .release('a')
        .then(
          () => true,
          () => false,
        ),
    );
    await until('nothing is mounted', () => mounts.size === 0);
  });

t.test('an inline volume needs permission, cannot name another pod, and is published again', async (t) => {
  const spec = { volumeLifecycleModes: ['Ephemeral'], podInfoOnMount: true, requiresRepublish: true };
  const { provide, driver, later, startDriver, gate, mounts } = await openCsi(t, spec);
  const key = 'csi.storage.k8s.io/pod.namespace';
  await provide('a', null, {
    name: 'v',
    csi: { driver: 'disk', volumeAttributes: { [key]: 'kube-system' } },
  });
  t.has(driver.last.Publish, { volumeId: `csi-${hashOf('av')}`, volumeContext: { [key]: 'd' } });
  await later('it is published again', () => driver.calls.length > 1);
  await gate().shutDown('a');
  t.strictSame([[...new Set(driver.calls)], mounts.size], [['Publish'], 1]);
  await startDriver({ name: 'other' });
  await t.rejects(provide('b', null, { name: 'v', csi: { driver: 'other' } }), /"Ephemeral" not supported/);
});

t.test('a volume grows in a running pod, also after a failure', async (t) => {
  const { api, create, provide, driver, later } = await openCsi(t);
  const size = { storage: '2Gi' };
  await create(resources.persistentVolumes, 'PersistentVolume', 'pv', volumeOf());
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: size } };
  await create(resources.persistentVolumeClaims, 'PersistentVolumeClaim', 'data', { spec }, 'd');
  const ref = { ...resources.persistentVolumeClaims, namespace: 'd', name: 'data', subresource: 'status' };
  const pending = { allocatedResources: size, allocatedResourceStatuses: { storage: 'NodeResizePending' } };
  await api.patch(ref, { kind: 'merge', body: { status: pending } });
  driver.faults.set('Expand', status.INTERNAL);
  await provide('a', volumeOf());
  t.has((await api.get(ref)).status, { conditions: [{ type: 'NodeResizeError' }] });
  driver.faults.clear();
  await later('it has grown', async () => (await api.get(ref)).status?.capacity);
  t.strictSame((await api.get(ref)).status, { phase: 'Pending', capacity: size, allocatedResources: size });
  t.has(driver.last.Expand, { range: { requiredBytes: 2 ** 31 } });
});

t.test('only one pod at a time gets a volume with ReadWriteOncePod', async (t) => {
  const { provide, gate } = await openCsi(t);
  const volume = volumeOf({}, { accessModes: ['ReadWriteOncePod'] });
  await provide('a', volume);
  await t.rejects(provide('b', volume), /already in use by another pod/);
  await gate().release('a');
  await t.resolves(provide('b', volume));
});

t.test('a volume that cannot grow while it is in use is not asked again before its next mount', async (t) => {
  const { api, create, provide, driver, later, gate, mounts } = await openCsi(t);
  const size = { storage: '2Gi' };
  await create(resources.persistentVolumes, 'PersistentVolume', 'pv', volumeOf());
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: size } };
  await create(resources.persistentVolumeClaims, 'PersistentVolumeClaim', 'data', { spec }, 'd');
  const ref = { ...resources.persistentVolumeClaims, namespace: 'd', name: 'data', subresource: 'status' };
  const pending = { allocatedResources: size, allocatedResourceStatuses: { storage: 'NodeResizePending' } };
  await api.patch(ref, { kind: 'merge', body: { status: pending } });
  driver.faults.set('Expand', status.FAILED_PRECONDITION);
  await provide('a', volumeOf());
  await provide('b', volumeOf());
  t.equal(driver.calls.filter((name) => name === 'Expand').length, 1);
  t.has((await api.get(ref)).status, { conditions: [{ type: 'NodeResizeError' }] });
  driver.faults.clear();
  for (const pod of ['a', 'b']) await gate().release(pod);
  await later('it is unstaged', () => mounts.size === 0 && driver.calls.includes('Unstage'));
  await provide('c', volumeOf());
  t.strictSame((await api.get(ref)).status?.capacity, size);
});

t.test('a mounted volume that its driver cannot find stays until its object is deleted', async (t) => {
  const { api, create, provide, driver, later, gate, mounts } = await openCsi(t);
  await create(resources.persistentVolumes, 'PersistentVolume', 'pv', volumeOf());
  const { path } = await provide('a', volumeOf());
  for (const call of ['Unpublish', 'Unstage']) driver.faults.set(call, status.NOT_FOUND);
  await t.rejects(gate().release('a'), /still mounted: if its storage is gone, delete its PersistentVolume/);
  t.ok(mounts.has(path));
  await api.remove({ ...resources.persistentVolumes, namespace: '', name: 'pv' });
  await gate().release('a');
  await later('nothing is mounted', () => mounts.size === 0);
});
