import t from 'tap';
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import { repositorySchema } from '../../../cluster/backup/repository.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import {
  localProvisioner,
  provisionerAnnotation,
} from '../../../kubernetes/controllers/volumes/local-class.ts';
import { planVolumes } from '../volumes/plan-volumes.ts';
import { planSite } from './plan-site.ts';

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
    { volumeName: name, resources: { requests: { storage: '1Mi' } } },
    {
      annotations: { 'trivet/backup': String(name !== 'cache'), 'volume.kubernetes.io/selected-node': 'old' },
    },
  ),
);
const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ values: ['old'] }] }] } };
const volumes = names.map((name) =>
  object(
    'Volume',
    name,
    { nodeAffinity, claimRef: { uid: name } },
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
    { claims, volumes, pods, nodes: [object('Node', 'old'), object('Node', 'self')] },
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
  t.equal(shown(removed), 'Node old, Volume data, Volume cache, Pod db');
  t.equal(
    shown(written),
    'Claim data, ConfigMap trivet-restore-new, Secret trivet-restore-new, Claim cache, Pod bare',
  );
  t.same(written[0]?.metadata.annotations, {
    'trivet/backup': 'true',
    'trivet/restore': 'new',
    'trivet/restore-awaits-nodes': '2',
  });
  t.same(
    written[0]?.spec,
    { resources: { requests: { storage: '3Mi' } } },
    'a claim grows to hold its files',
  );
  t.notMatch(JSON.stringify(written[1]), /sesame/);
  t.same(written[4]?.spec, {});
});
