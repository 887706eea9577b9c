/** Kubernetes' conformance tests of disruption budgets (apps/disruption). */
import t from 'tap';
import { labels, merge, pod } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import { isObserved, isReady, nameOf, selector, workload } from '../testing/workload-steps.ts';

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

/** Returns the answer to the update, after the controller has seen the change. */
async function updateBudget({ budgets }: Clients, minAvailable: Json): Promise<Json> {
  const updated = await budgets.update('b', ({ spec }) => Object.assign(spec, { minAvailable }));
  await budgets.until('b', isObserved);
  return updated;
}

/** Returns the answer to the patch, after the controller has seen the change. */
async function patchBudget({ budgets }: Clients, patch: Json, target = 'b'): Promise<Json> {
  await budgets.get('b/status');
  const patched = await budgets.patch(target, patch, merge);
  await budgets.until('b', isObserved);
  return patched;
}

/** Pods that are being deleted do not count, and need not be gone. */
async function untilEnoughReady({ pods }: Clients, count: number): Promise<void> {
  await pods.untilList((all) => all.filter(isReady).length >= count, selector);
}

async function findReadyPod({ pods }: Clients): Promise<string> {
  return nameOf((await pods.untilList((all) => all.some(isReady))).find(isReady));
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
  t.equal((await patchBudget(api, { spec: { minAvailable: '3%' } })).spec.minAvailable, '3%');
  await api.budgets.remove('b');
  await api.budgets.untilGone('b');
});

await test('DisruptionController should observe PodDisruptionBudget status updated', async (t, api) => {
  await createBudget(api, 'b', 1);
  for (const name of ['p0', 'p1', 'p2']) await api.pods.create(pod(name, {}, {}, { labels }));
  await untilEnoughReady(api, 3);
  await t.resolves(api.budgets.until('b', ({ status }) => status.disruptionsAllowed > 0));
});

await test('DisruptionController should update/patch PodDisruptionBudget status', async (t, api) => {
  const { budgets, pods } = api;
  await createBudget(api, 'b', 1);
  await pods.create(pod('p', {}, {}, { labels }));
  await untilEnoughReady(api, 1);
  const disruptedPods = { [await findReadyPod(api)]: new Date().toISOString().replace(/\.\d+/, '') };
  await budgets.update('b/status', ({ status }) => Object.assign(status, { disruptedPods }));
  await budgets.until('b', isObserved);
  t.same((await budgets.get('b/status')).status.disruptedPods, disruptedPods);
  t.notOk((await patchBudget(api, { status: { disruptedPods: null } }, 'b/status')).status.disruptedPods);
});

await test('DisruptionController should block an eviction until the PDB is updated to allow it', async (t, api) => {
  const { budgets, pods, replicaSets } = api;
  const evict = (name: string) => {
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace: api.namespace } };
    return cluster.ask('POST', `${pods.path}/${name}/eviction`, { body });
  };
  const refused = { code: 429, object: { details: { causes: [{ reason: 'DisruptionBudget' }] } } };
  await createBudget(api, 'b', 3);
  const set = workload('rs', { replicas: 3 });
  set.spec.template.spec.terminationGracePeriodSeconds = undefined;
  await replicaSets.create(set);
  await untilEnoughReady(api, 3);
  const first = await findReadyPod(api);
  t.match(await evict(first), refused);
  await updateBudget(api, 2);
  await untilEnoughReady(api, 3);
  await budgets.until('b', ({ status }) => status.currentHealthy === 3 && status.desiredHealthy === 2);
  t.equal((await evict(first)).code, 201);
  await patchBudget(api, { spec: { minAvailable: null, maxUnavailable: 0 } });
  await untilEnoughReady(api, 3);
  const second = await findReadyPod(api);
  t.match(await evict(second), refused);
  await budgets.remove('b');
  await budgets.untilGone('b');
  await untilEnoughReady(api, 3);
  t.equal((await evict(second)).code, 201);
});
