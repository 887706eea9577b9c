import { cpSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { factsOf } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { readCopy, writeCopy } from '../../storage/node/copy-folder.ts';
import { sampleRecord } from '../../storage/testing/samples.ts';
import { newVolume } from '../../storage/volume-object.ts';
import { finish, openSite } from '../testing/open-site.ts';
import { allVolumes } from './disk-node.ts';
import { bringBack, erase, listStored } from './requests.ts';

t.setTimeout(120_000);

async function stage(t: Test) {
  const root = t.testdir({ a: {} });
  const site = await openSite(t);
  const node = await site.addNode('a', `${root}/a`);
  await site.use('a', 'old');
  return { root, site, node };
}

t.test('a deleted claim starts empty, and an operator brings its data back', async (t) => {
  const { site, node } = await stage(t);
  await site.remove('a');
  t.equal(await site.use('a', 'new'), 'new');
  const [item] = (await listStored(node)).stored;
  t.has(item, { claim: 'a/data', trash: { minutesLeft: 7 * 24 * 60 + 10 } });
  const request = { id: item!.id, claim: null, confirm: null };
  t.has(await bringBack(node, request), { isDone: false });
  t.has(await erase(node, request, 'ada'), { isDone: false });
  await t.rejects(erase(node, { ...request, confirm: 'other' }, 'ada'), /named shop/);
  await t.rejects(
    bringBack(node, { ...request, claim: { namespace: 'c', name: 'd' } }),
    /namespace c is gone/,
  );
  const { sentences } = await finish(bringBack(node, { ...request, confirm: 'shop' }));
  t.equal(await site.use('a', 'x'), 'old,x');
  await t.rejects(erase(node, { id: item!.volume, confirm: 'shop' }, 'ada'), /belongs to the PVC a.data/);
  const [id = ''] = /pvc-\S+/.exec(sentences.join()) ?? [];
  await finish(bringBack(node, { id, claim: { namespace: 'b', name: 'data' }, confirm: null }));
  t.equal(await site.use('b', 'x'), 'new,x', 'the displaced volume has stayed');
});

t.test('a new cluster gives old data only to the same claim of a cluster with the same name', async (t) => {
  const { root, site } = await stage(t);
  await site.use('b', 'retained');
  const ref = { ...allVolumes, name: (await site.directoryOf('b')).split('/').at(-1)! };
  await site.client.patch(ref, {
    kind: 'merge',
    body: { spec: { persistentVolumeReclaimPolicy: 'Retain' } },
  });
  await site.remove('b');
  site.stop();
  const stranger = await openSite(t, 'bank');
  await stranger.addNode('x', `${root}/a`);
  await stranger.look();
  t.equal(await stranger.use('a', 'new'), 'new');
  stranger.stop();
  const heir = await openSite(t);
  const node = await heir.addNode('y', `${root}/a`);
  await heir.look();
  const [offered] = (await heir.client.list(allVolumes)).items;
  await heir.client.create(resources.persistentVolumeClaims, {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { namespace: 'b', name: 'names-the-volume' },
    spec: {
      volumeName: factsOf(offered!).name,
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    },
  });
  t.equal(await heir.use('b', 'new'), 'new');
  t.equal(await heir.use('a', 'new'), 'new,old');
  const { stored } = await listStored(node);
  await erase(node, { id: 'trash', confirm: 'shop' }, 'ada');
  t.equal(readdirSync(`${root}/a/claims`).length, 4, 'found volumes are not trash');
  for (const { id } of stored) await erase(node, { id, confirm: 'shop' }, 'ada');
  t.equal(readdirSync(`${root}/a/claims`).length, 2);
});

t.test('a volume follows its disk, but not a copy of the disk', async (t) => {
  const { root, site } = await stage(t);
  cpSync(`${root}/a`, `${root}/clone`, { recursive: true });
  const node = await site.addNode('clone', `${root}/clone`);
  await site.look();
  site.members[0]!.isOnline = false;
  await site.look();
  t.match(await site.directoryOf('a'), `${root}/a/`);
  t.has((await listStored(node)).stored, [{ node: 'clone', isReplaced: true }]);
  renameSync(`${root}/a`, `${root}/b`);
  await site.addNode('b', `${root}/b`);
  await site.look();
  t.equal(await site.use('a', 'x'), 'old,x');
});

t.test('a claim that was deleted while its disk was away does not get its old data', async (t) => {
  const { root, site, node } = await stage(t);
  renameSync(`${root}/a`, `${root}/away`);
  await site.remove('a');
  renameSync(`${root}/away`, `${root}/a`);
  await site.look();
  t.equal(await site.use('a', 'new'), 'new');
  t.has((await listStored(node)).stored, [{ claim: 'a/data', trash: null }]);
});

t.test('replicated copies follow their disks, also into a new cluster', async (t) => {
  const root = t.testdir();
  const record = sampleRecord({ writer: 'a' });
  const site = await openSite(t);
  const spec = { accessModes: ['ReadWriteOnce'], claimRef: { namespace: 'a', name: 'data' } };
  await site.client.create<unknown>(allVolumes, newVolume('v', spec, record));
  for (const { id, node } of record.copies) {
    mkdirSync(`${root}/${id}/replicas/v`, { recursive: true });
    writeFileSync(`${root}/${id}/replicas/v/data`, '');
    await writeCopy(`${root}/${id}/replicas/v`, { id, origin: record.origin, title: 'a/data', record });
    await site.addNode(node.replace('a', 'c'), `${root}/${id}`);
  }
  await site.look();
  const ref = { ...allVolumes, name: 'v' };
  t.has(recordOf(await site.client.get(ref)), { writer: 'c', copies: [{ node: 'c' }, { node: 'b' }] });
  for (const [from, to] of ['13', '21', '32']) renameSync(`${root}/${from}`, `${root}/${to}`);
  await site.look();
  t.has(recordOf(await site.client.get(ref)), { writer: 'b', copies: [{ node: 'b' }, { node: 'c' }] });
  const heir = await openSite(t);
  await heir.addNode('x', `${root}/1`);
  const node = await heir.addNode('y', `${root}/2`);
  await heir.look();
  const volume = await heir.client.get(ref);
  t.has(recordOf(volume), { origin: '', phase: 'formatted', copies: [{ node: 'y' }, { node: 'x' }] });
  t.strictSame(factsOf(volume).claim, spec.claimRef);
  await heir.client.remove(ref).then(heir.look);
  const id = (await listStored(node)).stored[1]!.id;
  await finish(bringBack(node, { id, claim: null, confirm: null }));
  const [revived] = (await heir.client.list(allVolumes)).items;
  t.strictSame(
    recordOf(revived!)?.copies.map((copy) => copy.node),
    ['y'],
  );
  t.equal(readCopy(`${root}/2/replicas/${revived?.metadata.name}`)?.origin, 'kept/');
});

t.test('a moved disk does not free the disk of a CSI driver, to which a pod may still write', async (t) => {
  const { root, site } = await stage(t);
  const { client } = site;
  const accessModes = ['ReadWriteOnce'];
  const size = { storage: '1Gi' };
  for (const [name, fsType] of Object.entries({ disk: 'ext4', attached: '', share: '' })) {
    const metadata = { namespace: 'a', name };
    await client.create(allVolumes, {
      kind: 'PersistentVolume',
      apiVersion: 'v1',
      metadata: { name },
      spec: { accessModes, capacity: size, csi: { driver: 'san', volumeHandle: name, fsType } },
    });
    await client.create(resources.persistentVolumeClaims, {
      kind: 'PersistentVolumeClaim',
      apiVersion: 'v1',
      metadata,
      spec: { accessModes, storageClassName: '', volumeName: name, resources: { requests: size } },
    });
    const volumes = ['data', name].map((one) => ({ name: one, persistentVolumeClaim: { claimName: one } }));
    const containers = [{ name: 'main', image: 'shop' }];
    const spec = { nodeName: 'a', terminationGracePeriodSeconds: 0, volumes, containers };
    await client.create(resources.pods, { kind: 'Pod', apiVersion: 'v1', metadata, spec });
  }
  await client.patch(
    { ...resources.nodes, namespace: '', name: 'a', subresource: 'status' },
    { kind: 'merge', body: { status: { volumesInUse: ['kubernetes.io/csi/san^attached'] } } },
  );
  site.members[0]!.isOnline = false;
  renameSync(`${root}/a`, `${root}/b`);
  await site.addNode('b', `${root}/b`);
  await site.look();
  const { items } = await client.list({ ...resources.pods, namespace: 'a' });
  t.strictSame(
    Object.fromEntries(items.map(({ metadata }) => [metadata.name, metadata.deletionGracePeriodSeconds])),
    { attached: 1, disk: 1 },
  );
});
