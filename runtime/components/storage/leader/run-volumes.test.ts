import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { openContext } from '../../../kubernetes/client/open-context.ts';
import { runControllers } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { recordOf, type VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { acceptCopy } from '../accept.ts';
import { withCopy, withWriterDeposed } from '../arbiter.ts';
import { gibibyte, sampleCopy } from '../testing/samples.ts';
import { titleOf, withRecord } from '../volume-object.ts';
import { runVolumes } from './run-volumes.ts';

const namespace = 'default';
const cluster = await openVirtualCluster(t);
const { client, server } = cluster;
const controllers = runControllers(t, cluster);
await until('the account exists', () =>
  client.find({ ...resources.serviceAccounts, namespace, name: 'default' }),
);
await controllers.stop();

const members = ['a', 'b', 'c'].map((name) => ({ id: name, name, isOnline: true }));
for (const { name } of members) {
  const metadata = { name, annotations: { 'trivet/storage': String(10 * gibibyte) } };
  await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata });
}
const ending = new AbortController();
t.teardown(() => ending.abort());
const log = createLog((line) => t.fail(line), 'warn');
const context = openContext({ server, clock, log, random: () => 0, signal: ending.signal });
runVolumes(
  { ...context, client },
  {
    clusterId: 'cluster',
    members: () => members,
    settings: () => ({ enabled: true, replaceAfterSeconds: 600 }),
  },
);

function createClaim(name: string, storage: string, change: object = {}) {
  const annotations = {
    'volume.kubernetes.io/storage-provisioner': 'x',
    'volume.kubernetes.io/selected-node': 'a',
  };
  return client.create(resources.persistentVolumeClaims, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, annotations },
    spec: {
      storageClassName: 'replicated',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage } },
      ...change,
    },
  });
}

async function volumeOf(
  claim: string,
  isWanted: (record: VolumeRecord) => boolean = () => true,
): Promise<ApiObject> {
  const find = async () => {
    const { items } = await client.list({ ...resources.persistentVolumes, namespace: '' });
    return items.find((one) => titleOf(one) === `${namespace}/${claim}` && isWanted(recordOf(one)!));
  };
  await until(`the volume of ${claim}`, find);
  return (await find())!;
}

async function change(claim: string, next: (record: VolumeRecord) => VolumeRecord) {
  const volume = await volumeOf(claim, ({ origin }) => origin.includes('/'));
  return await client.update<unknown>(
    resources.persistentVolumes,
    withRecord(volume, next(recordOf(volume)!)),
  );
}

const podRef = { ...resources.pods, namespace, name: 'db' };

await t.test('a claim that cannot get a volume says why', async (t) => {
  await createClaim('raw', '1Gi', { volumeMode: 'Block' });
  await createClaim('huge', '1Ti');
  const read = async () =>
    (await client.list({ ...resources.events, namespace })).items.map(({ message }) => message);
  await until('two events', async () => (await read()).length === 2);
  t.match((await read()).sort(), [/remove spec.volumeMode/, /at most 10Gi/]);
});

await t.test('the volumes of one pod get the same two machines', async (t) => {
  const names = ['data', 'log'];
  const spec = {
    nodeName: 'a',
    containers: [
      { name: 'db', image: 'db', volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })) },
    ],
    volumes: names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  };
  await client.create(resources.pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: 'db' },
    spec,
  });
  await Promise.all(
    names.map((name) =>
      createClaim(name, '1Gi', { accessModes: [name === 'log' ? 'ReadWriteMany' : 'ReadWriteOnce'] }),
    ),
  );
  const [data, log] = [recordOf(await volumeOf('data')), recordOf(await volumeOf('log'))];
  for (const record of [data, log]) t.has(record?.copies, [{ node: 'a' }, { node: 'b' }]);
  t.has((await volumeOf('log')).spec, { accessModes: ['ReadWriteMany'] });
  t.not(data?.minor, log?.minor);
});

await t.test('the API refuses an earlier record', async (t) => {
  const { annotations } = (await volumeOf('data')).metadata;
  const copies = [sampleCopy('a'), sampleCopy('b')];
  const open = (record: VolumeRecord) => ({ ...record, copies, writer: 'a', phase: 'formatted' }) as const;
  await change('log', open);
  const volume = await change('data', open);
  const earlier = { ...volume, metadata: { ...volume.metadata, annotations } };
  await t.rejects(client.update<unknown>(resources.persistentVolumes, earlier), /leave it unchanged/);
});

await t.test('an evicted pod is removed only when its node has lost all its volumes', async (t) => {
  members[0]!.isOnline = false;
  await client.remove(podRef);
  await volumeOf('log', ({ isRecalled }) => isRecalled);
  await change('data', (record) => withWriterDeposed(record, 'b'));
  const end = clock.now() + 5_000;
  await until('five rounds', async () => clock.now() > end);
  t.ok(await client.find(podRef));
  await change('log', (record) => withWriterDeposed(record, 'b'));
  await until('the pod is gone', async () => (await client.find(podRef)) === null);
});

await t.test('accepting a copy is guarded', async (t) => {
  const accept = (claim: string, node: string, confirm: string | null) =>
    acceptCopy(
      { client, cluster: { id: 'cluster', name: 'shop' }, members },
      { namespace, claim, node, confirm },
    );
  await t.rejects(accept('data', 'a', 'shop'), /has a current copy on b/);
  await change('log', (record) => withCopy(record, 'a', { state: 'partial' }));
  for (const member of members) member.isOnline = member.name === 'a';
  await t.rejects(accept('log', 'a', 'shop'), /no complete copy/);
  await t.rejects(accept('data', 'c', 'shop'), /Choose a or b/);
  await t.rejects(accept('data', 'a', 'other'), /is named shop/);
  t.has(await accept('data', 'a', null), { isDone: false });
  t.has(await accept('data', 'a', 'shop'), { isDone: true });
  t.has(recordOf(await volumeOf('data')), {
    copies: [{ node: 'a', state: 'current' }],
    retired: { node: 'b' },
  });
});
