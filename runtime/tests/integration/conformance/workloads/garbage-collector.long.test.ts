/** Kubernetes' conformance tests of the garbage collector with workloads (apimachinery/garbage_collector). */
import t from 'tap';
import { until } from '../../../../testing/until.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import { schedulableNodes } from '../testing/schedulable-nodes.ts';
import type { TypedClient } from '../testing/typed-client.ts';
import {
  controllerOf,
  holdsFor,
  nameOf,
  replicationController,
  workload,
} from '../testing/workload-steps.ts';

const { test, cluster } = await openWorkloads(t);

function remove(
  client: TypedClient,
  { metadata: { name, uid } }: Json,
  propagationPolicy: string,
): Promise<void> {
  return client.remove(name, { propagationPolicy, preconditions: { uid } });
}

/** Creates a ReplicationController that fills half of the cluster, but has 10 to 100 pods. */
async function createMany({ controllers }: Clients): Promise<Json> {
  const nodes = await schedulableNodes(cluster);
  const places = nodes.reduce((sum: number, { status }: Json) => sum + Number(status.allocatable.pods), 0);
  const replicas = Math.min(100, Math.max(10, Math.floor(places / 2)));
  return await controllers.create(replicationController('rc', replicas));
}

async function untilReplicas({ controllers }: Clients): Promise<void> {
  await controllers.until('rc', ({ spec, status }) => status.replicas === spec.replicas, 120);
}

/** Lists each kind, and returns the numbers of objects. */
function countAll(clients: readonly TypedClient[]): Promise<number[]> {
  return Promise.all(clients.map(async (client) => (await client.list()).length));
}

async function untilNone(clients: readonly TypedClient[], limitSeconds: number): Promise<void> {
  const areGone = async () => (await countAll(clients)).every((count) => count === 0);
  await until(`${clients.map(({ path }) => path).join(', ')}: no object is left`, areGone, limitSeconds);
}

async function removePods({ pods }: Clients, all: readonly Json[]): Promise<void> {
  for (const one of all) await pods.remove(nameOf(one), { gracePeriodSeconds: 0 });
}

await test('Garbage collector should delete pods created by rc when not orphaning', async (t, {
  controllers,
  pods,
}) => {
  const owner = await controllers.create(replicationController('rc', 2));
  await pods.untilList((all) => all.length > 0);
  await remove(controllers, owner, 'Background');
  await t.resolves(untilNone([controllers, pods], 120));
});

await test('Garbage collector should orphan pods created by rc if delete options say so', async (t, api) => {
  const { controllers, pods } = api;
  const owner = await createMany(api);
  await untilReplicas(api);
  await remove(controllers, owner, 'Orphan');
  await untilNone([controllers], 180);
  t.ok(await holdsFor(30, async () => (await pods.list()).length === owner.spec.replicas));
  await removePods(api, await pods.list());
});

await test('Garbage collector should delete RS created by deployment when not orphaning', async (t, {
  deployments,
  replicaSets,
  pods,
}) => {
  const owner = await deployments.create(workload('web', { replicas: 2 }));
  await replicaSets.untilList((all) => all.length > 0);
  await remove(deployments, owner, 'Background');
  await t.resolves(untilNone([deployments, replicaSets, pods], 120));
});

await test('Garbage collector should orphan RS created by deployment when deleteOptions.PropagationPolicy is Orphan', async (t, {
  deployments,
  replicaSets,
  pods,
}) => {
  const owner = await deployments.create(workload('web', { replicas: 2 }));
  const [set] = await replicaSets.untilList((all) => all.length > 0);
  await replicaSets.until(
    nameOf(set),
    ({ status }) =>
      status.observedGeneration >= set.metadata.generation && status.replicas === set.spec.replicas,
  );
  await remove(deployments, owner, 'Orphan');
  await untilNone([deployments], 120);
  t.same(await countAll([deployments, replicaSets, pods]), [0, 1, 2]);
  t.same((await replicaSets.list()).map(controllerOf), [undefined]);
});

await test('Garbage collector should keep the rc around until all its pods are deleted if the deleteOptions says so', async (t, api) => {
  const owner = await createMany(api);
  await untilReplicas(api);
  await remove(api.controllers, owner, 'Foreground');
  await api.controllers.untilGone('rc', 90);
  t.same((await api.pods.list()).map(nameOf), []);
});

await test("Garbage collector should not delete dependents that have both valid owner and owner that's waiting for dependents to be deleted", async (t, api) => {
  const { controllers, pods } = api;
  const leaving = await createMany(api);
  const other = workload('stays', { replicas: 0, selector: { app: 'other' } });
  other.spec.template.metadata = { labels: { app: 'other' } };
  const { uid } = (await controllers.create(other)).metadata;
  await untilReplicas(api);
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ReplicationController', name: 'stays', uid }];
  const shared = (await pods.list()).slice(0, leaving.spec.replicas / 2).map(nameOf);
  for (const name of shared) await pods.patch(name, { metadata: { ownerReferences } });
  await remove(controllers, leaving, 'Foreground');
  await controllers.untilGone('rc', 90);
  const left = await pods.list();
  t.same(
    left.map(({ metadata }) => [metadata.name, metadata.deletionTimestamp, metadata.ownerReferences]),
    shared.map((name) => [name, undefined, ownerReferences]),
  );
  await removePods(api, left);
});
