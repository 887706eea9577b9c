/** Kubernetes' conformance tests of the garbage collector with workloads (apimachinery/garbage_collector). */
import t from 'tap';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import type { TypedClient } from '../testing/typed-client.ts';
import {
  controllerOf,
  holdsFor,
  nameOf,
  replicationController,
  workload,
} from '../testing/workload-steps.ts';

const { test } = await openWorkloads(t);
const manyPods = 100;

function remove(
  client: TypedClient,
  { metadata: { name, uid } }: Json,
  propagationPolicy: string,
): Promise<void> {
  return client.remove(name, { propagationPolicy, preconditions: { uid } });
}

async function createMany({ controllers }: Clients): Promise<Json> {
  await controllers.create(replicationController('rc', manyPods));
  return await controllers.until('rc', ({ status }) => status.replicas === manyPods);
}

await test('Garbage collector should delete pods created by rc when not orphaning', async (t, {
  controllers,
  pods,
}) => {
  const owner = await controllers.create(replicationController('rc', 2));
  await pods.untilList((all) => all.length > 0);
  await remove(controllers, owner, 'Background');
  await pods.untilList((all) => all.length === 0);
  t.same(await controllers.list(), []);
});

await test('Garbage collector should orphan pods created by rc if delete options say so', async (t, api) => {
  await remove(api.controllers, await createMany(api), 'Orphan');
  await api.controllers.untilGone('rc', 120);
  t.ok(await holdsFor(30, async () => (await api.pods.list()).length === manyPods));
});

await test('Garbage collector should delete RS created by deployment when not orphaning', async (_, {
  deployments,
  replicaSets,
  pods,
}) => {
  const owner = await deployments.create(workload('web', { replicas: 2 }));
  await replicaSets.untilList((all) => all.length > 0);
  await remove(deployments, owner, 'Background');
  for (const client of [deployments, replicaSets, pods]) await client.untilList((all) => all.length === 0);
});

await test('Garbage collector should orphan RS created by deployment when deleteOptions.PropagationPolicy is Orphan', async (t, {
  deployments,
  replicaSets,
  pods,
}) => {
  const owner = await deployments.create(workload('web', { replicas: 2 }));
  await replicaSets.untilList(([set]) => set.status.replicas === 2);
  await remove(deployments, owner, 'Orphan');
  await deployments.untilGone('web', 120);
  t.ok(
    await holdsFor(
      30,
      async () => (await replicaSets.list()).length === 1 && (await pods.list()).length === 2,
    ),
  );
  t.same((await replicaSets.list()).map(controllerOf), [undefined]);
});

await test('Garbage collector should keep the rc around until all its pods are deleted if the deleteOptions says so', async (t, api) => {
  await remove(api.controllers, await createMany(api), 'Foreground');
  await api.controllers.untilGone('rc');
  t.same((await api.pods.list()).map(nameOf), []);
});

await test("Garbage collector should not delete dependents that have both valid owner and owner that's waiting for dependents to be deleted", async (t, api) => {
  const { controllers, pods } = api;
  const leaving = await createMany(api);
  const other = workload('stays', { replicas: 0, selector: { app: 'other' } });
  other.spec.template.metadata = { labels: { app: 'other' } };
  const { uid } = (await controllers.create(other)).metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ReplicationController', name: 'stays', uid }];
  const shared = (await pods.list()).slice(0, manyPods / 2).map(nameOf);
  for (const name of shared) await pods.patch(name, { metadata: { ownerReferences } });
  await remove(controllers, leaving, 'Foreground');
  await controllers.untilGone('rc', 90);
  t.same(
    (await pods.list()).map(({ metadata }) => [
      metadata.name,
      metadata.deletionTimestamp,
      metadata.ownerReferences,
    ]),
    shared.map((name) => [name, undefined, ownerReferences]),
  );
});
