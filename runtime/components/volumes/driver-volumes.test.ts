/** Tests how status, `trivet volumes`, backups and restores treat the volumes of CSI drivers. */

import t from 'tap';
import { sentencesOf } from '../../base/problems/problem.ts';
import {
  type ApiObject,
  decodeFromStore,
  encodeForStore,
} from '../../kubernetes/api/objects/object-bytes.ts';
import type { ResourceName } from '../../kubernetes/client/object-ref.ts';
import { demandsOf } from '../../kubernetes/controllers/csi/demands.ts';
import { askedAnnotation } from '../../kubernetes/controllers/volumes/external-volumes.ts';
import { testNode, testPod } from '../../kubernetes/scheduler/testing/objects.ts';
import { statusOfClaims } from '../backup/addon/claim-status.ts';
import { siteChanges } from '../backup/restore/stored-changes.ts';
import { planVolumes } from '../backup/volumes/plan-volumes.ts';
import { describeVolumes } from './describe-volumes.ts';
import { readDriverProblems, readHeldDisks } from './driver-problems.ts';

const metadata = { namespace: 'd', name: 'data', uid: 'u' };
const object = (kind: string, fields: object): ApiObject => ({
  kind,
  apiVersion: 'v1',
  metadata: { name: 'v' },
  ...fields,
});
const claim = object('PersistentVolumeClaim', {
  metadata,
  spec: { volumeName: 'v' },
  status: { phase: 'Bound' },
});
const csi = { driver: 'san.example', volumeHandle: 'h', fsType: 'ext4' };
const volumeWith = (spec = {}) =>
  object('PersistentVolume', {
    spec: { csi, claimRef: metadata, persistentVolumeReclaimPolicy: 'Delete', ...spec },
  });
const pod = testPod('p', {
  spec: { nodeName: 'a', volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] },
});
const matchExpressions = [{ key: 'topology.lvm.example/node', operator: 'In', values: ['a'] }];
const onNode = volumeWith({ nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } });

const among = (all: readonly ApiObject[], { resource }: ResourceName) =>
  all.filter(({ kind }) => `${kind.toLowerCase()}s` === resource);
async function problemsIn(...all: ApiObject[]): Promise<string> {
  const list = async (of: ResourceName) => ({ items: among(all, of) });
  return (await readDriverProblems({ list } as never)).map(sentencesOf).join('\n');
}
function viewOf(volume: ApiObject) {
  const rights = { list: (of: ResourceName) => among([claim, volume], of), volumeOf: () => volume };
  return describeVolumes(rights as never, [{ name: 'a', online: true }])[0];
}

t.test('a disk on a lost node is a problem only if another node could take it', async (t) => {
  const site = [claim, pod, testNode('a', { status: { conditions: [] } }), testNode('b')];
  t.match(await problemsIn(...site, volumeWith()), /d\/data cannot move.*kubectl taint node a /);
  t.equal(await problemsIn(...site, onNode), '');
  t.equal(await problemsIn(...site, volumeWith({ accessModes: ['ReadWriteMany'] })), '');
});

t.test('a disk that a lost node has not unmounted is one problem, with or without its pod', async (t) => {
  const status = { conditions: [], volumesInUse: ['kubernetes.io/csi/san.example^h'] };
  const site = [claim, volumeWith(), testNode('b')];
  const held = await problemsIn(...site, testNode('a', { status }));
  t.match(held, /d\/data cannot move.*kubectl taint node a /);
  t.equal(await problemsIn(...site, pod, testNode('a', { status })), held);
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }];
  t.equal(await problemsIn(...site, testNode('a', { status, spec: { taints } })), '');
});

t.test('readHeldDisks names a lost node with a disk, but not one with a share', async (t) => {
  const site = [claim, pod, testNode('a', { status: { conditions: [] } }), testNode('b')];
  const holdersOf = (volume: ApiObject) =>
    readHeldDisks({ list: async (of: ResourceName) => ({ items: among([...site, volume], of) }) } as never);
  const disk = { node: 'a', title: 'd/data', namespace: 'd' };
  t.strictSame(await holdersOf(volumeWith()), [{ ...disk, canMove: true }]);
  t.strictSame(await holdersOf(onNode), [{ ...disk, canMove: false }]);
  t.strictSame(await holdersOf(volumeWith({ accessModes: ['ReadWriteMany'] })), []);
});

t.test('sidecars that fail or do not answer are problems', async (t) => {
  const spec = { attacher: csi.driver, nodeName: 'a', source: { persistentVolumeName: 'v' } };
  const given = (status: object) => problemsIn(volumeWith(), object('VolumeAttachment', { spec, status }));
  t.match(await given({}), /attached to a.*san.example does not answer/);
  t.match(await given({ attachError: { message: 'x' } }), /reports an error/);
  t.equal(await given({ attached: true }), '');
  const asking = (name: string) =>
    problemsIn(object(claim.kind, { metadata: { ...metadata, annotations: { [askedAnnotation]: name } } }));
  t.match(await asking(csi.driver), /d\/data gets no volume/);
  t.equal(await asking('trivet.local/replicated'), '');
});

t.test('a volume shows its driver, and the machine whose removal would lose it', async (t) => {
  t.hasStrict(viewOf(volumeWith()), { driver: csi.driver, node: '', advice: '' });
  t.strictSame(viewOf(onNode)?.copies, [{ node: 'a', notes: [] }]);
});

t.test('a backup and its status name the claim and its driver', async (t) => {
  const { groups, leftOut } = planVolumes({
    claims: [claim],
    volumes: [onNode],
    pods: [pod],
    isOnline: () => true,
  });
  t.same(groups, []);
  const [status] = statusOfClaims([claim], new Map(), { proved: {} } as never, leftOut);
  t.match(status?.leftOut, /CSI driver san.example/);
});

t.test('a restored cluster neither deletes nor detaches what the original may still use', async (t) => {
  const stored = [
    { key: '/registry/volumeattachments/x' },
    { key: '/registry/persistentvolumes/v', value: encodeForStore(volumeWith()), modifyRevision: 1 },
  ];
  const items = (range: { key: Buffer }) => stored.filter(({ key }) => key.startsWith(String(range.key)));
  const [dropped, changed] = siteChanges({ items } as never, null, null);
  t.strictSame(dropped, { ...stored[0], value: null });
  const volume = decodeFromStore(changed!.value!, 2);
  t.has(volume.spec, { persistentVolumeReclaimPolicy: 'Retain', claimRef: metadata, csi });
  t.match(viewOf(volume)?.advice, /restore has set .* Retain/);
});

t.test('a restored cluster attaches no disk of the original', async (t) => {
  const key = '/registry/persistentvolumes/v';
  const items = (range: { key: Buffer }) =>
    key.startsWith(String(range.key))
      ? [{ key, value: encodeForStore(volumeWith()), modifyRevision: 1 }]
      : [];
  const [changed] = siteChanges({ items } as never, null, null);
  const demandsFor = (volume: unknown) =>
    demandsOf({
      pods: { lister: { all: () => [{ ...pod, spec: { ...(pod.spec as object), nodeName: 'a' } }] } },
      claims: { lister: { get: () => claim } },
      volumes: { lister: { byKey: () => volume } },
    } as never).length;
  t.strictSame([volumeWith(), decodeFromStore(changed!.value!, 2)].map(demandsFor), [1, 0]);
});
