/** Kubernetes' conformance tests of disruption budgets (apps/disruption). */
import t from 'tap';
import { labels, merge, pod } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import { isObserved, nameOf, untilReady, workload } from '../testing/workload-steps.ts';

const { test, cluster, openNamespace } = await openWorkloads(t);

async function createBudget(
  { budgets }: Clients,
  name: string,
  minAvailable: Json,
  own: Json = labels,
): Promise<void> {
  await budgets.create({
    metadata: { name, labels: own },
    spec: { minAvailable, selector: { matchLabels: labels } },
  });
  await budgets.until(name, isObserved);
}

async function updateBudget({ budgets }: Clients, minAvailable: Json): Promise<Json> {
  await budgets.update('b', ({ spec }) => Object.assign(spec, { minAvailable }));
  return await budgets.until('b', isObserved);
}

async function patchBudget({ budgets }: Clients, spec: Json): Promise<Json> {
  await budgets.patch('b', { spec }, merge);
  return await budgets.until('b', isObserved);
}

await test('DisruptionController Listing PodDisruptionBudgets for all namespaces should list and delete a collection of PodDisruptionBudgets', async (t, api) => {
  const special = { special: 'yes' };
  await createBudget(api, 'a', 2, special);
  await createBudget(api, 'b', '1%', special);
  await createBudget(await openNamespace(), 'c', 2, special);
  t.same((await api.budgets.listAll('special=yes')).map(nameOf).sort(), ['a', 'b', 'c']);
  t.same((await api.budgets.list('special=yes')).map(nameOf), ['a', 'b']);
  await api.budgets.removeAll('');
  await api.budgets.untilList((all) => all.length === 0);
});

await test('DisruptionController should create a PodDisruptionBudget', async (t, api) => {
  await createBudget(api, 'b', '1%');
  t.equal((await updateBudget(api, '2%')).spec.minAvailable, '2%');
  t.equal((await patchBudget(api, { minAvailable: '3%' })).spec.minAvailable, '3%');
  await api.budgets.remove('b');
  await api.budgets.untilGone('b');
});

await test('DisruptionController should observe PodDisruptionBudget status updated', async (_, api) => {
  await createBudget(api, 'b', 1);
  for (const name of ['p0', 'p1', 'p2']) await api.pods.create(pod(name, {}, {}, { labels }));
  await untilReady(api.pods, 3);
  await api.budgets.until('b', ({ status }) => status.disruptionsAllowed > 0);
});

await test('DisruptionController should update/patch PodDisruptionBudget status', async (t, api) => {
  const { budgets, pods } = api;
  await createBudget(api, 'b', 1);
  await pods.create(pod('p', {}, {}, { labels }));
  await untilReady(pods, 1);
  const disruptedPods = { p: new Date().toISOString().replace(/\.\d+/, '') };
  await budgets.update('b/status', ({ status }) => Object.assign(status, { disruptedPods }));
  await budgets.until('b', isObserved);
  t.same((await budgets.get('b/status')).status.disruptedPods, disruptedPods);
  await budgets.patch('b/status', { status: { disruptedPods: null } }, merge);
  t.notOk((await budgets.until('b', isObserved)).status.disruptedPods);
});

await test('DisruptionController should block an eviction until the PDB is updated to allow it', async (t, api) => {
  const { budgets, pods, replicaSets } = api;
  const evictOne = async () => {
    const name = nameOf((await untilReady(pods, 3))[0]);
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
    return await cluster.ask('POST', `${pods.path}/${name}/eviction`, { body });
  };
  const refused = { code: 429, object: { details: { causes: [{ reason: 'DisruptionBudget' }] } } };
  await createBudget(api, 'b', 3);
  await replicaSets.create(workload('rs', { replicas: 3 }));
  t.match(await evictOne(), refused);
  await updateBudget(api, 2);
  await budgets.until('b', ({ status }) => status.currentHealthy === 3 && status.desiredHealthy === 2);
  t.equal((await evictOne()).code, 201);
  await patchBudget(api, { minAvailable: null, maxUnavailable: 0 });
  t.match(await evictOne(), refused);
  await budgets.remove('b');
  await budgets.untilGone('b');
  t.equal((await evictOne()).code, 201);
});
