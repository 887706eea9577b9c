import t from 'tap';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { replicationAnnotation } from '../../kubernetes/api/objects/replication-annotation.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import { Rights, readSiteCopy } from '../site-copy/rights.ts';
import { findSinglePoints } from './single-points.ts';

type Stored = readonly [resource: string, object: { metadata: { name: string; namespace?: string } }];

const hostname = 'kubernetes.io/hostname';
const names = ['n1', 'n2', 'n3'];
const clusterOf = (all = names, survives = 1) =>
  ({
    leader: 'n1',
    survives,
    nodes: all.map((name) => ({
      name,
      role: name === 'n2' && !survives ? 'standby' : 'voter',
      isWitness: name === 'w',
    })),
  }) as unknown as ClusterStatus;

/** Reads the objects as a node does, because that drops most of their fields. */
async function find(objects: readonly Stored[], cluster = clusterOf()) {
  const nodes = names.map(
    (name): Stored => ['minions', { metadata: { name, labels: { [hostname]: name } } } as never],
  );
  const items = [...nodes, ...objects].map(([resource, object]) => ({
    key: Buffer.from(
      ['/registry', resource, object.metadata.namespace, object.metadata.name].filter(Boolean).join('/'),
    ),
    value: Buffer.from(
      JSON.stringify({ apiVersion: 'v1', kind: resource === 'pods' ? 'Pod' : 'Other', ...object }),
    ),
    modifyRevision: 1,
  }));
  const range = async ({ key, end }: { key: Buffer; end?: Buffer }) => ({
    items: items.filter((one) => (end ? `${one.key}`.startsWith(`${key}`) : one.key.equals(key))),
  });
  return findSinglePoints(new Rights(masterUser, await readSiteCopy({ range } as never, null)), cluster);
}

let count = 0;
function pod(owner: string, nodeName: string, spec: object = {}, ready = 'True'): Stored {
  const [kind, name] = owner.split(' ');
  const ownerReferences = kind === 'Pod' ? [] : [{ kind, name, controller: true }];
  const metadata = {
    namespace: 'shop',
    name: kind === 'Pod' ? name! : `${name}-${count++}`,
    ownerReferences,
  };
  const status = { conditions: [{ type: 'Ready', status: ready }] };
  return ['pods', { metadata, spec: { nodeName, ...spec }, status } as never];
}

const using = (claimName: string) => ({ volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }] });

function claim(name: string, values: readonly string[], kind: 'local' | 'replicated' | 'csi'): Stored[] {
  const nodeSelectorTerms = [{ matchExpressions: [{ key: hostname, operator: 'In', values }] }];
  const annotations = kind === 'replicated' ? { [replicationAnnotation]: '{"copies":[]}' } : {};
  const csi = kind === 'csi' ? { driver: 'disks.test', fsType: 'ext4' } : undefined;
  const spec = { claimRef: { uid: name }, nodeAffinity: { required: { nodeSelectorTerms } }, csi };
  return [
    [
      'persistentvolumeclaims',
      { metadata: { namespace: 'shop', name, uid: name }, spec: { volumeName: name } } as never,
    ],
    ['persistentvolumes', { metadata: { name, annotations }, spec } as never],
  ];
}

t.test('findSinglePoints names each cause, and whether the workload returns', async (t) => {
  const pinned = {
    metadata: { namespace: 'shop', name: 'pinned' },
    spec: { template: { spec: { nodeName: 'n2' } } },
  };
  const found = await find([
    ...claim('local', ['n1'], 'local'),
    ...claim('degraded', ['n2'], 'replicated'),
    ...claim('mirrored', ['n1', 'n2'], 'replicated'),
    ...claim('disk', names, 'csi'),
    pod('StatefulSet db', 'n1', using('local')),
    pod('StatefulSet queue', 'n2', using('degraded')),
    pod('Deployment files', 'n1', using('mirrored')),
    pod('Deployment files', 'n1', using('mirrored')),
    pod('Deployment disk', 'n3', using('disk')),
    pod('Deployment web', 'n1'),
    pod('Deployment web', 'n1'),
    pod('Deployment web', 'n2', {}, 'False'),
    pod('Deployment one', 'n3'),
    pod('Deployment selected', 'n3', { nodeSelector: { [hostname]: 'n3' } }),
    pod('Deployment patient', 'n3', { tolerations: [{ operator: 'Exists' }] }),
    ['deployments', pinned],
    pod('Deployment pinned', 'n2'),
    pod('Pod bare', 'n1'),
    pod('Deployment spread', 'n1'),
    pod('Deployment spread', 'n2'),
    pod('Job import', 'n1'),
  ]);
  t.strictSame(
    found?.workloads.map(({ subject, node, cause, returns }) => `${subject} ${node} ${cause} ${returns}`),
    [
      'Deployment shop/disk n3 driverDisk false',
      'Deployment shop/patient n3 toleration false',
      'Deployment shop/pinned n2 tied false',
      'Deployment shop/selected n3 tied false',
      'Pod shop/bare n1 noController false',
      'StatefulSet shop/db n1 localClaim false',
      'StatefulSet shop/queue n2 oneCopy false',
      'Deployment shop/files n1 sharedClaim true',
      'Deployment shop/web n1 together true',
      'Deployment shop/one n3 onePod true',
    ],
  );
  t.has(found, { stopped: 10, stayDown: 7, isComplete: true });
});

t.test('a pod does not return if its machine takes the quorum with it', async (t) => {
  const pods = [pod('Deployment a', 'n1'), pod('Deployment b', 'n2')];
  t.match((await find(pods, clusterOf(['n1', 'n2'], 0)))?.workloads, [
    { cause: 'noQuorum' },
    { cause: 'onePod' },
  ]);
});

t.test(
  'findSinglePoints says nothing about one machine or without a leader, and lists at most 100',
  async (t) => {
    const pods = Array.from({ length: 150 }, (_, index) => pod(`Deployment app${index}`, 'n1'));
    for (const cluster of [clusterOf(['n1']), clusterOf(['n1', 'w']), { ...clusterOf(), leader: null }])
      t.equal(await find(pods, cluster), null);
    t.match(await find(pods), { stopped: 150, workloads: { length: 100 } });
  },
);
