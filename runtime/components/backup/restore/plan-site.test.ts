import t from 'tap';
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import { repositorySchema } from '../../../cluster/backup/repository.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { witnessMarks } from '../../../kubernetes/api/witness-node.ts';
import { volumesFor } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import {
  localClass,
  localProvisioner,
  provisionerAnnotation,
} from '../../../kubernetes/controllers/volumes/local-class.ts';
import { followRebound } from '../../manifests/plan/fit-manifest.ts';
import { planVolumes } from '../volumes/plan-volumes.ts';
import { nodeForUnused } from './place-claim.ts';
import { planSite } from './plan-site.ts';
import { sizeFor } from './plan-size.ts';

const object = (kind: string, name: string, spec = {}, metadata = {}): ApiObject => ({
  kind,
  apiVersion: 'v1',
  metadata: { namespace: 'shop', name, uid: name, ...metadata },
  spec,
});
const names = ['data', 'log', 'lone', 'cache', 'foreign'];
const claims = names.map((name) =>
  object(
    'Claim',
    name,
    { volumeName: name, storageClassName: 'gone', resources: { requests: { storage: '1Mi' } } },
    {
      ...(name === 'data' && { deletionTimestamp: '2027-01-01T00:00:00Z' }),
      annotations: { 'trivet/backup': String(name !== 'cache'), 'volume.kubernetes.io/selected-node': 'old' },
    },
  ),
);
const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ values: ['old'] }] }] } };
const volumes = names.map((name) =>
  object(
    'Volume',
    name,
    { persistentVolumeReclaimPolicy: 'Retain', nodeAffinity, claimRef: { uid: name } },
    name === 'foreign' ? {} : { annotations: { [provisionerAnnotation]: localProvisioner } },
  ),
);
const pods = [
  object(
    'Pod',
    'db',
    {
      nodeName: 'old',
      volumes: ['data', 'log'].map((claimName) => ({ persistentVolumeClaim: { claimName } })),
    },
    { ownerReferences: [{ controller: true }] },
  ),
  object('Pod', 'bare', { nodeName: 'old' }),
];
const { groups, leftOut } = planVolumes({ claims, volumes, pods, isOnline: () => true });
const shown = (all: readonly ApiObject[]) =>
  all.map(({ kind, metadata }) => `${kind} ${metadata.name}`).join(', ');

t.test('planVolumes groups the claims of a pod, and accounts for every claim', async (t) => {
  t.same(
    groups.map((group) => shown(group.claims)),
    ['Claim lone', 'Claim data, Claim log'],
  );
  t.same(
    leftOut.map(({ name, kind }) => `${name} ${kind}`),
    ['cache empty', 'foreign foreign'],
  );
});

t.test('planSite gives new volumes only to claims that are saved or may be empty', async (t) => {
  const { removed, written } = planSite(
    {
      claims,
      volumes,
      pods,
      classes: [localClass],
      nodes: [
        object('Node', 'old'),
        object('Node', 'self'),
        object('Node', 'witness', {}, { labels: witnessMarks.labels }),
      ],
    },
    {
      manifest: {
        images: [],
        volumes: [{ uid: 'data', bytes: 2 ** 21 } as SavedVolume],
        leftOut,
        problems: [],
      },
      repository: repositorySchema.parse({ address: 'bucket', password: 'sesame' }),
      self: 'self',
      expectedNodes: 3,
      newUid: () => 'new',
    },
  );
  t.equal(shown(removed), 'Node old, Node witness, Volume data, Volume cache, Pod db');
  t.equal(
    shown(written),
    'Claim data, ConfigMap trivet-restore-new, Secret trivet-restore-new, Claim cache, Pod bare',
  );
  t.same(written[0]?.metadata.annotations, {
    'trivet/backup': 'true',
    'trivet/restore': 'new',
    'trivet/rebound': 'restore',
    'trivet/restore-awaits-nodes': '2',
  });
  t.same(
    written[0]?.spec,
    { storageClassName: 'local', resources: { requests: { storage: '3Mi' } } },
    'a claim grows to hold its files, and gets a class that exists',
  );
  t.notOk(written[0]?.metadata.deletionTimestamp, 'a saved claim is filled, although it was being deleted');
  t.notMatch(JSON.stringify(written[1]), /sesame/);
  t.match(stringAt(written[1], 'data', 'order'), /"isRetained":true/);
  const live = { ...written[0]!, kind: 'PersistentVolumeClaim' };
  t.strictSame(followRebound(claims[0]!, live).spec, written[0]?.spec, 'its manifest does not undo that');
  t.same(written[4]?.spec, {});
});

t.test('planVolumes names a retained volume without a claim', async (t) => {
  const plan = planVolumes({ claims: [], volumes: volumes.slice(0, 1), pods, isOnline: () => true });
  t.match(plan.leftOut, [{ name: 'data', reason: /has no PVC/ }]);
});

t.test('a claim that is restored takes no volume that has other files', async (t) => {
  const free = object('Volume', 'free', { capacity: { storage: '1Gi' } });
  t.strictSame(volumesFor(object('Claim', 'new'), [free]), [free]);
  t.strictSame(
    volumesFor(object('Claim', 'new', {}, { annotations: { 'trivet/restore': '1' } }), [free]),
    [],
  );
});

t.test('a replicated volume gets room for its file system and for many files', async (t) => {
  const full = { bytes: 95 * 2 ** 20 };
  t.equal(sizeFor('100Mi', full), '100Mi');
  t.equal(sizeFor('100Mi', full, true), '176Mi');
  t.equal(sizeFor('1Gi', { ...full, files: 50_000 }, true), '1Gi');
  t.equal(sizeFor('1Gi', { ...full, files: 70_000 }, true), '1805Mi');
});

t.test('a claim without a pod goes to its old node, or to one that takes pods', async (t) => {
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const nodes = [
    object('Node', 'a', { taints: [{ key: 'x', effect: 'NoSchedule' }] }),
    object('Node', 'b'),
  ].map((node) => ({ ...node, status }));
  t.strictSame(
    ['a', 'gone', 'lost'].map((node) => nodeForUnused(nodes, { node, namespace: 'shop' })),
    ['a', 'b', 'b'],
  );
});

t.test('planVolumes does not save a volume for another claim that only names it', async (t) => {
  const other = object('Claim', 'other', { volumeName: 'data' }, { namespace: 'guests' });
  const plan = planVolumes({ claims: [other], volumes: volumes.slice(0, 1), pods, isOnline: () => true });
  t.strictSame(plan.groups, []);
  t.match(plan.leftOut, [
    { name: 'other', kind: 'empty' },
    { name: 'data', reason: /has no PVC/ },
  ]);
});

t.test('planVolumes saves a claim with an invalid annotation, and warns', async (t) => {
  const claim = object('Claim', 'data', { volumeName: 'data' }, { annotations: { 'trivet/backup': 'no' } });
  const plan = planVolumes({ claims: [claim], volumes: volumes.slice(0, 1), pods, isOnline: () => true });
  t.strictSame(plan.leftOut, []);
  t.match(plan, { groups: [{ claims: [claim] }], notes: [/of shop.data must be "true" or "false"/] });
});

t.test('a backup leaves a snapshot out, and a restored site drops it', async (t) => {
  const { metadata, spec } = claims.find((one) => one.metadata.name === 'cache')!;
  const dataSource = { kind: 'PersistentVolumeClaim', name: 'data' };
  const snapshot = object(
    'Claim',
    'cache',
    { ...(spec as object), dataSource },
    { ...metadata, labels: { 'trivet/snapshot-set': 'a' } },
  );
  const objects = { claims: [snapshot], volumes: volumes.slice(3, 4), pods: [] };
  const { leftOut } = planVolumes({ ...objects, isOnline: () => true });
  t.match(leftOut, [{ reason: 'it is a snapshot', isSnapshot: true }]);
  const { removed, written } = planSite(
    { ...objects, classes: [localClass], nodes: [] },
    {
      manifest: { images: [], volumes: [], leftOut, problems: [] },
      repository: repositorySchema.parse({ address: 'bucket' }),
      self: 'self',
      expectedNodes: 1,
      newUid: () => 'new',
    },
  );
  t.strictSame([shown(removed), written], ['Volume cache, Claim cache', []]);
});
