import t from 'tap';
import type { ClusterStatus } from '../admin/protocol.ts';
import { listVolumes } from '../components/volumes/list-volumes.ts';
import { replicationAnnotation } from '../kubernetes/api/objects/replication-annotation.ts';
import { openServer } from '../kubernetes/apiserver/http/testing/open-server.ts';
import { resources } from '../kubernetes/client/object-ref.ts';
import { clientAs, masterUser } from '../kubernetes/client/open-context.ts';
import { localProvisioner, provisionerAnnotation } from '../kubernetes/controllers/volumes/local-class.ts';
import { dataAnnotation } from '../kubernetes/controllers/volumes/local-state.ts';
import { healthAnnotation } from '../kubernetes/controllers/volumes/replicated-class.ts';
import { volumeCommands } from './commands/volume-commands.ts';
import { costsOf, requireConsent } from './volume-costs.ts';
import { formatVolumes } from './volumes.ts';
import { runCommand } from './words/add-commands.ts';

const { server, store } = await openServer(t);
const client = clientAs({ server }, masterUser);
const common = { accessModes: ['ReadWriteOnce'], storageClassName: 'some' };

async function addClaim(name: string, phase: string, volumeName = name) {
  const spec = { ...common, volumeName, resources: { requests: { storage: '1Gi' } } };
  const object = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'default', name },
    spec,
  };
  const claim = await client.create(resources.persistentVolumeClaims, object);
  await client.update(resources.persistentVolumeClaims, { ...claim, status: { phase } }, 'status');
  return { namespace: 'default', name, uid: claim.metadata.uid };
}

async function addVolume(name: string, node: string, phase: string | null, annotations = {}) {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }];
  const spec = {
    ...common,
    ...(phase && { claimRef: await addClaim(name, phase) }),
    capacity: { storage: '1Gi' },
    local: { path: '/data' },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  };
  await client.create(resources.persistentVolumes, {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations },
    spec,
  });
}

function list(leader: string | null) {
  const nodes = ['a', 'b', 'c'].map((name) => ({ name, online: name !== 'c' }));
  const page = {
    pods: [{ volume: [{ pvcRef: { namespace: 'default', name: 'orders' }, usedBytes: 2 ** 28 }] }],
  };
  return listVolumes({
    store,
    status: async () => ({ self: nodes[0], nodes, leader }) as unknown as ClusterStatus,
    server: { handleAs: async () => ({ code: 200, headers: {}, body: [Buffer.from(JSON.stringify(page))] }) },
  });
}

t.test('volumes shows size, use, copies and state', async (t) => {
  t.same(formatVolumes(await list('a')), ['There are no volumes.']);
  const copies = [
    { node: 'a', state: 'current', percent: null, problem: '' },
    { node: 'b', state: 'partial', percent: 41.5, problem: '' },
  ];
  await addVolume('orders', 'a', 'Bound', {
    [replicationAnnotation]: JSON.stringify({ revision: 1, writer: 'a', copies }),
    [healthAnnotation]: JSON.stringify({
      state: 'syncing',
      sentence: 'The volume default/orders waits for b.',
    }),
  });
  await addVolume('cache', 'b', 'Bound');
  await addVolume('logs', 'c', 'Bound');
  await addVolume('old', 'd', 'Lost', {
    [provisionerAnnotation]: localProvisioner,
    [dataAnnotation]: 'lost',
  });
  await addVolume('spare', 'b', null);
  await addClaim('other', 'Pending', 'orders');
  const answer = await list('a');
  t.match(formatVolumes(answer), [
    'CLAIM           CLASS  SIZE   USED           STATE            COPIES',
    'default/cache   some   1 GiB  -              Bound            b',
    'default/logs    some   1 GiB  -              Machine offline  c (offline)',
    'default/old     some   1 GiB  -              Lost             -',
    'default/orders  some   1 GiB  256 MiB (25%)  Syncing          a (writer), b (41%)',
    'default/other   some   1 GiB  -              Waits for a pod  -',
    '(volume spare)  some   1 GiB  -              Pending          b',
    '',
    'default/logs: Its only copy is on c',
    'default/old: The data of the PVC "old" is lost: the node d',
    /^The volume default.orders waits/,
  ]);
  t.equal(answer.volumes[4]?.node, '', 'a PVC learns nothing about the volume of another');
});

t.test('a machine costs the claims that have no usable copy elsewhere', async (t) => {
  const { volumes } = await list('a');
  t.strictSame(costsOf(volumes, 'b'), { lost: ['default/cache', 'spare'], degraded: ['default/orders'] });
  t.throws(
    () => requireConsent('a', costsOf(volumes, 'a'), { loseVolumes: false }),
    /copy of default.orders.*--lose-volumes/,
  );
  t.doesNotThrow(() => requireConsent('a', costsOf(volumes, 'a'), { loseVolumes: true }));
});

t.test('volumes calls nothing well without a quorum', async (t) => {
  const { volumes, warnings } = await list(null);
  t.equal(volumes.filter(({ state }) => state.text === 'Unknown').length, 4);
  t.match(warnings, [/a reaches no quorum/]);
});

t.test('volumes says how to correct its words', async (t) => {
  const socket = `${t.testdirName}/none`;
  const run = async (words: string, options = {}) =>
    await runCommand(volumeCommands[0]!, words.split(' '), { socket, ...options });
  await t.rejects(run('remove'), /has no operation "remove"/);
  await t.rejects(run('erase shop/orders'), /Give the ID/);
  await t.rejects(run('erase 12ab', { as: 'a/b' }), /--as, which is only for "volumes bring-back"/);
  await t.rejects(run('bring-back 12ab', { as: 'orders' }), /--as must be NAMESPACE.PVC/);
  await t.rejects(run('erase-disk /dev/sdb'), /Give the UUID/);
  await t.rejects(run('list', { confirm: 'shop' }), /only for/);
  await t.rejects(run('accept orders', { node: 'a' }), /NAMESPACE\/PVC/);
  await t.rejects(run('accept shop/orders'), /--node NAME/);
  await t.rejects(run('accept shop/orders', { node: 'a' }), /No agent answers/, '--node needs no --server');
});
