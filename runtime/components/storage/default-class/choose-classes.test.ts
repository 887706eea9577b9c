/** Follows claims from their admission to their volumes, with the binder and the addon's leader. */
import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { repeat } from '../../../base/repeat.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { defaultStorageClass } from '../../../kubernetes/apiserver/admission/default-classes.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { openContext } from '../../../kubernetes/client/open-context.ts';
import { runControllers } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { runClaimBinding } from '../../../kubernetes/controllers/volumes/bind-claims.ts';
import { localClass } from '../../../kubernetes/controllers/volumes/local-class.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { fitManifest } from '../../manifests/plan/fit-manifest.ts';
import { runVolumes } from '../leader/run-volumes.ts';
import { gibibyte } from '../testing/samples.ts';
import { ClassChooser } from './choose-classes.ts';
import { problemsOf } from './start.ts';

const namespace = 'default';
const cluster = await openVirtualCluster(t);
const { client, server } = cluster;
const controllers = runControllers(t, cluster);
await until('the account exists', () =>
  client.find({ ...resources.serviceAccounts, namespace, name: 'default' }),
);
await controllers.stop();

const members: { id: string; name: string; isOnline: boolean }[] = [];
async function join(name: string): Promise<void> {
  const metadata = { name, annotations: { 'trivet/storage': String(10 * gibibyte) } };
  await client.create<unknown>(resources.nodes, {
    apiVersion: 'v1',
    kind: 'Node',
    metadata,
    status: { nodeInfo: { osImage: 'Trivet 1 (shop)' } },
  });
  members.push({ id: name, name, isOnline: true });
}
await join('a');

const ending = new AbortController();
t.teardown(() => ending.abort());
const context = openContext({
  server,
  clock,
  log: createLog((line) => t.fail(line), 'warn'),
  random: () => 0,
  signal: ending.signal,
});
let isEnabled: boolean | undefined;
const chooser = new ClassChooser({
  ...context,
  client,
  members: () => members,
  settings: () => ({ expect: 3, isEnabled }),
  enableAddon: async () => {
    isEnabled = true;
  },
});
void repeat({ ...context, everyMilliseconds: 1_000, failure: 'no class' }, () => chooser.round());
runClaimBinding(context);
runVolumes(
  { ...context, client },
  {
    clusterId: 'cluster',
    members: () => members,
    settings: () => ({ enabled: isEnabled === true, replaceAfterSeconds: 600 }),
  },
);

function claimOf(name: string, storage = '1Gi', spec = {}, metadata = {}): ApiObject {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, ...metadata },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...spec },
  };
}

async function admit(object: ApiObject, classes: readonly object[] = [localClass], mayReplicate = true) {
  const plugin = defaultStorageClass({ list: async () => classes } as never, () => mayReplicate);
  const asked = { object, operation: 'CREATE', resource: resources.persistentVolumeClaims, subresource: '' };
  return (await plugin.mutate?.(asked as never)) as ApiObject;
}

async function untilChosen({ metadata }: ApiObject): Promise<ApiObject> {
  return await until('the claim has a class', async () => {
    const claim = await client.get(refIn(resources.persistentVolumeClaims, metadata));
    return classOf(claim) !== '' && claim;
  });
}

const classOf = (claim: ApiObject) => stringAt(claim, 'spec', 'storageClassName');
const create = async (claim: ApiObject) =>
  untilChosen(await client.create<unknown>(resources.persistentVolumeClaims, await admit(claim)));

t.test('admission defers only the claims that would have become local by default', async (t) => {
  const own = { metadata: { ...localClass.metadata, name: 'nas' } };
  const growing = claimOf('x', '1Gi', {}, { annotations: { 'trivet/grow': 'true' } });
  t.equal(classOf(await admit(claimOf('x'))), '');
  t.match(await admit(claimOf('x'), []), { metadata: { annotations: { 'trivet/class-choice': 'pending' } } });
  t.equal(classOf(await admit(claimOf('x'), [localClass], false)), 'local');
  t.equal(classOf(await admit(claimOf('x'), [localClass, own])), 'nas');
  t.equal(classOf(await admit(growing, [localClass, own], false)), 'local');
  const named = claimOf('x', '1Gi', { storageClassName: 'local' });
  t.equal(await admit(named), named);
});

t.test('claims of a replicating StatefulSet and block volumes stay local, and enable nothing', async (t) => {
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db' }] } };
  const spec = {
    replicas: 3,
    selector: { matchLabels: labels },
    template,
    volumeClaimTemplates: [claimOf('data')],
  };
  await client.create<unknown>(resources.statefulSets, {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace, name: 'db' },
    spec,
  });
  t.equal(classOf(await create(claimOf('data-db-0'))), 'local');
  t.equal(classOf(await create(claimOf('raw', '1Gi', { volumeMode: 'Block' }))), 'local');
  t.equal(isEnabled, undefined);
});

t.test(
  'the first release gets a replicated volume while machines still join, and never drifts',
  async (t) => {
    const annotations = { 'trivet/grow': 'true', 'trivet/keep': 'spec.storageClassName' };
    const manifest = claimOf('shop', '2Gi', { storageClassName: null }, { annotations });
    const ref = refIn(resources.persistentVolumeClaims, manifest.metadata);
    const apply = (body: ApiObject) => client.patch(ref, { kind: 'apply', body, force: true });
    await apply(await admit(manifest));
    const spec = {
      nodeName: 'a',
      containers: [{ name: 'a', image: 'a' }],
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'shop' } }],
    };
    await client.create(resources.pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace, name: 'shop' },
      spec,
    });
    const claim = await untilChosen(manifest);
    t.equal(classOf(claim), 'replicated');
    const volumeRef = refIn(resources.persistentVolumes, { name: `pvc-${claim.metadata.uid}` });
    const record = async () => recordOf(await client.find(volumeRef));
    await until('the volume exists', record);
    for (const name of ['b', 'c']) await join(name);
    await until('it has two copies', async () => (await record())?.copies.length === 2);

    await client.patch(volumeRef, {
      kind: 'merge',
      body: { metadata: { annotations: { 'trivet/needed-bytes': String(4 * gibibyte) } } },
    });
    await until('it grows', async () => (await record())?.wantedBytes === 4 * gibibyte);
    await apply(fitManifest(manifest, await client.get(ref)));
    t.has((await client.get(ref)).spec, {
      storageClassName: 'replicated',
      resources: { requests: { storage: '2Gi' } },
    });
  },
);

t.test('a claim without room becomes local, and the status names the repair', async (t) => {
  t.equal(classOf(await create(claimOf('first', '4Gi'))), 'replicated');
  const claim = await create(claimOf('large', '9Gi'));
  t.equal(classOf(claim), 'local');
  t.match(problemsOf(claim), [
    { code: 'VolumeNotReplicated', advice: /volumes move default.large --to-class replicated/ },
  ]);
});
