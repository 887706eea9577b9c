import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { replicationAnnotation } from '../../api/objects/replication-annotation.ts';
import { noProvisioner } from '../../controllers/volumes/find-volume.ts';
import { localClass } from '../../controllers/volumes/local-class.ts';
import { choose, pod } from '../testing/choose.ts';
import { testNode as node } from '../testing/objects.ts';

const nodes = [node('a'), node('b')];
const disks = { ...localClass, metadata: { name: 'disks' }, provisioner: noProvisioner };

function claim(name: string, spec: object, metadata: object = {}): ApiObject {
  const own = { name, namespace: 'd', ...metadata };
  return { kind: 'PersistentVolumeClaim', apiVersion: 'v1', metadata: own, spec };
}

function volume(name: string, host: string, storageClassName = ''): ApiObject {
  const terms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [host] }] }];
  const spec = { storageClassName, nodeAffinity: { required: { nodeSelectorTerms: terms } } };
  return { kind: 'PersistentVolume', apiVersion: 'v1', metadata: { name }, spec };
}

function object(kind: string, name: string, fields: object): ApiObject {
  return { kind, apiVersion: 'storage.k8s.io/v1', metadata: { name }, ...fields };
}

function using(name: string, ...claims: readonly string[]): ApiObject {
  const volumes = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  return pod(name, { spec: { volumes } });
}

t.test('a pod runs where its volumes are', async (t) => {
  const fresh = claim('new', { storageClassName: 'local' });
  const stored = [claim('bound', { volumeName: 'v' }), fresh, volume('v', 'b'), localClass];
  t.equal(choose(using('p', 'bound'), { nodes, stored }), 'b');
  t.equal(choose(using('p', 'new'), { nodes, stored }), 'a');
  const running = { b: [using('first', 'new')] };
  t.equal(choose(using('p', 'new'), { nodes, stored, running }), 'b', 'the first pod decides');
  t.equal(
    choose(using('p', 'bound'), { nodes: [node('a')], stored }),
    "0/1 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity.",
  );
});

t.test('a pod waits for a claim that is missing, deleted, or unbound with immediate binding', async (t) => {
  const stored = [claim('plain', {}), claim('old', {}, { deletionTimestamp: '2026-01-01T00:00:00Z' })];
  t.match(choose(using('p', 'none'), { nodes, stored }), /persistentvolumeclaim "none" not found/);
  t.match(choose(using('p', 'old'), { nodes, stored }), /persistentvolumeclaim "old" is being deleted/);
  t.match(choose(using('p', 'plain'), { nodes, stored }), /unbound immediate PersistentVolumeClaims/);
});

t.test('each claim without a provisioner needs its own free volume on the node', async (t) => {
  const claims = ['one', 'two'].map((name) => claim(name, { storageClassName: 'disks' }));
  const stored = [disks, ...claims, volume('v', 'b', 'disks')];
  const none = /2 node\(s\) didn't find available persistent volumes to bind/;
  t.equal(choose(using('p', 'one'), { nodes, stored }), 'b');
  t.match(choose(using('p', 'one', 'two'), { nodes, stored }), none);
  t.match(choose(using('p', 'two'), { nodes, stored, running: { b: [using('first', 'one')] } }), none);
  t.equal(choose(using('p', 'one'), { nodes, stored, running: { b: [using('first', 'one')] } }), 'b');
});

t.test('a new volume is made only in the allowed topologies of its class', async (t) => {
  const allowedTopologies = [{ matchLabelExpressions: [{ key: 'kubernetes.io/hostname', values: ['b'] }] }];
  const stored = [{ ...localClass, allowedTopologies }, claim('new', { storageClassName: 'local' })];
  t.equal(choose(using('p', 'new'), { nodes, stored }), 'b');
});

t.test('only one pod uses a claim with ReadWriteOncePod', async (t) => {
  const stored = [claim('c', { volumeName: 'v', accessModes: ['ReadWriteOncePod'] }), volume('v', 'b')];
  t.equal(choose(using('p', 'c'), { nodes, stored }), 'b');
  t.match(
    choose(using('p', 'c'), { nodes, stored, running: { b: [using('first', 'c')] } }),
    /ReadWriteOncePod/,
  );
});

t.test('a pod runs in a zone of its volume', async (t) => {
  const labels = (zones: string) => ({ 'topology.kubernetes.io/zone': zones });
  const zoned = {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: { name: 'v', labels: labels('y__z') },
  };
  const stored = [claim('c', { volumeName: 'v' }), zoned];
  const inZones = ['x', 'z'].map((name) => node(name, { labels: labels(name) }));
  t.equal(choose(using('p', 'c'), { nodes: inZones, stored }), 'z');
  t.equal(choose(using('p', 'c'), { nodes, stored }), 'a', 'a node without a zone can use every volume');
});

t.test('a node gets no more volumes of a CSI driver than its CSINode allows', async (t) => {
  const csiNode = (name: string, allocatable: object | undefined): ApiObject => ({
    kind: 'CSINode',
    apiVersion: 'storage.k8s.io/v1',
    metadata: { name },
    spec: { drivers: [{ name: 'disks.example', nodeID: name, allocatable }] },
  });
  const bound = (name: string, driver: string, volumeHandle = name): ApiObject[] => [
    claim(name, { volumeName: name }),
    {
      kind: 'PersistentVolume',
      apiVersion: 'v1',
      metadata: { name },
      spec: { csi: { driver, volumeHandle } },
    },
  ];
  const stored = [
    ...['one', 'two'].flatMap((name) => bound(name, 'disks.example')),
    ...bound('same', 'disks.example', 'one'),
    ...bound('other', 'files.example'),
    { ...disks, provisioner: 'disks.example' },
    claim('new', { storageClassName: 'disks' }),
  ];
  const place = (name: string, allocatable: object | undefined): string =>
    choose(using('p', name), {
      nodes: [node('a')],
      stored: [...stored, csiNode('a', allocatable)],
      running: { a: [using('first', 'one')] },
    });
  const full = '0/1 nodes are available: 1 node(s) exceed max volume count.';
  t.equal(place('two', { count: 1 }), full);
  t.equal(place('new', { count: 1 }), full, 'a volume that is not made yet counts too');
  t.equal(place('two', { count: 2 }), 'a');
  t.equal(place('two', undefined), 'a', 'the driver has no limit');
  t.equal(place('same', { count: 0 }), 'a', 'the node has this volume already');
  t.equal(place('other', { count: 1 }), 'a', 'the volume belongs to another driver');
  const attachment = object('VolumeAttachment', 'x', {
    spec: { nodeName: 'a', source: { persistentVolumeName: 'one' } },
  });
  const attached = { nodes: [node('a')], stored: [...stored, csiNode('a', { count: 1 }), attachment] };
  t.equal(choose(using('p', 'two'), attached), full, 'a volume without a pod counts until it is detached');
  t.equal(choose(using('p', 'one'), attached), 'a');
});

t.test('the pods of a replicated volume share one node', async (t) => {
  const metadata = { name: 'v', annotations: { [replicationAnnotation]: '{"copies":[]}' } };
  const stored = [claim('data', { volumeName: 'v' }), { ...volume('v', 'a'), metadata, spec: {} }];
  t.equal(choose(using('p', 'data'), { nodes, stored }), 'a');
  t.equal(choose(using('p', 'data'), { nodes, stored, running: { b: [using('old', 'data')] } }), 'b');
});

t.test('a new CSI volume needs reported capacity, and a node that calls drivers', async (t) => {
  const storageClassName = 'disks';
  const stored = [
    { ...disks, provisioner: 'disks.example' },
    object('CSIDriver', 'disks.example', { spec: { storageCapacity: true } }),
    claim('new', { storageClassName, resources: { requests: { storage: '2Gi' } } }),
  ];
  const nodeTopology = { matchLabels: { 'kubernetes.io/hostname': 'b' } };
  const place = (fields: object, among = nodes) => {
    const report = object('CSIStorageCapacity', 'c', {
      storageClassName,
      nodeTopology,
      capacity: '2Gi',
      ...fields,
    });
    return choose(using('p', 'new'), { nodes: among, stored: [...stored, report] });
  };
  t.equal(place({}), 'b');
  for (const fields of [
    { capacity: '1Gi' },
    { maximumVolumeSize: '1Gi' },
    { storageClassName: 'x' },
    { nodeTopology: undefined },
  ])
    t.match(place(fields), '2 node(s) did not have enough free storage');
  const recipe = [node('b', { status: { nodeInfo: { kubeletVersion: 'v1.36.4+trivet.0.2.0' } } })];
  t.equal(place({}, recipe), 'b', 'the version in a Node can be that of a recipe');
  const inline = pod('p', { spec: { volumes: [{ name: 'v', csi: { driver: 'd' } }] } });
  t.equal(choose(inline, { nodes: recipe }), 'b');
});
