/**
 * Kubernetes' conformance tests of the scheduler and of taints. The nodes exist only in the API, and their
 * pods start at once. Each test has its own resource or label, so that the tests can share the nodes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { addFakeNodes } from './testing/fake-nodes.ts';
import { core, pod, strategic } from './testing/objects.ts';
import { type Json, openCluster } from './testing/open-cluster.ts';

t.setTimeout(600_000);
const cluster = await openCluster(t);
const { ask, patch, watch, namespace: makeNamespace } = cluster;
const { names, provide, running } = await addFakeNodes(t, cluster, ['fake-1', 'fake-2']);
const [first, second] = names as [string, string];
const classes = '/apis/scheduling.k8s.io/v1/priorityclasses';

const needs = (resource: string, amount: string) => {
  const amounts = { [resource]: amount };
  return { resources: { requests: amounts, limits: amounts } };
};
const on = (name: string) => ({ nodeSelector: { 'kubernetes.io/hostname': name } });
const onField = (name: string) => {
  const terms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }];
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } };
  return { affinity: { nodeAffinity } };
};

async function makeClass(name: string, value: number): Promise<Json> {
  const body = { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name }, value };
  const { code, object, text } = await ask('POST', classes, { body });
  if (code !== 201) throw new Error(text);
  return object;
}

async function makePod(namespace: string, body: Json): Promise<Json> {
  const { code, object, text } = await ask('POST', `${core}/namespaces/${namespace}/pods`, { body });
  if (code !== 201) throw new Error(text);
  return object;
}

/** Resolves when the scheduler has found no node for the pod. */
function unschedulable(namespace: string, name: string): Promise<string> {
  return until(`${name} fits nowhere`, async () => {
    const { object } = await ask('GET', `${core}/namespaces/${namespace}/pods/${name}`);
    const found = object.status?.conditions?.find(({ reason }: Json) => reason === 'Unschedulable');
    return found?.message;
  });
}

for (const [name, value] of [
  ['low', 1],
  ['medium', 100],
  ['high', 1000],
] as const)
  await makeClass(name, value);

for (const [title, namespaceOf, priorityClassName] of [
  ['validates basic preemption works', (own: string) => own, 'high'],
  ['validates lower priority pod preemption by critical pod', () => 'kube-system', 'system-cluster-critical'],
] as const) {
  await t.test(title, async (t) => {
    const namespace = await makeNamespace(`preempt-${priorityClassName}`);
    const resource = `example.com/${priorityClassName}`;
    for (const name of names) await provide(name, resource, '3');
    const two = needs(resource, '2');
    await makePod(namespace, pod('low', two, { ...onField(first), priorityClassName: 'low' }));
    await makePod(namespace, pod('medium', two, { ...onField(second), priorityClassName: 'medium' }));
    for (const name of ['low', 'medium']) await running(namespace, name);
    const where = namespaceOf(namespace);
    await makePod(where, pod('preemptor', two, { priorityClassName }));
    t.equal((await running(where, 'preemptor')).spec.nodeName, first);
    const victim = await ask('GET', `${core}/namespaces/${namespace}/pods/low`);
    t.ok(
      victim.code === 404 || victim.object.metadata.deletionTimestamp,
      'the pod with low priority is deleted',
    );
    const other = await ask('GET', `${core}/namespaces/${namespace}/pods/medium`);
    t.notOk(other.object.metadata.deletionTimestamp, 'the other pod stays');
  });
}

await t.test('runs ReplicaSets to verify preemption running path', async (t) => {
  const namespace = await makeNamespace('preemption-path');
  const resource = 'example.com/fakecpu';
  await provide(first, resource, '1000');
  for (const value of [1, 2, 3, 4]) await makeClass(`p${value}`, value);
  const seen = await watch(`${core}/namespaces/${namespace}/pods`);
  const sets = `/apis/apps/v1/namespaces/${namespace}/replicasets`;
  for (const [i, amount] of ['200', '300', '450'].entries()) {
    const name = `pod${i + 1}`;
    const labels = { name };
    const { spec } = pod(name, needs(resource, amount), { ...on(first), priorityClassName: `p${i + 1}` });
    const body = {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: { name: `rs-${name}` },
      spec: { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    };
    t.equal((await ask('POST', sets, { body })).code, 201);
    await until(
      `rs-${name} has its pod`,
      async () => (await ask('GET', `${sets}/rs-${name}`)).object.status?.availableReplicas === 1,
    );
  }
  await makePod(namespace, pod('pod4', needs(resource, '500'), { ...on(first), priorityClassName: 'p4' }));
  await running(namespace, 'pod4');
  const counts = () =>
    [1, 2, 3].map(
      (i) =>
        seen.events.filter(
          ({ type, object }) => type === 'ADDED' && object.metadata.name.startsWith(`rs-pod${i}`),
        ).length,
    );
  await until('the removed pods are replaced', async () => counts().join() === '2,2,1');
  await sleep(5_000);
  t.same(counts(), [2, 2, 1], 'each pod was removed at most once');
});

await t.test('validates pod disruption condition is added to the preempted pod', async (t) => {
  const namespace = await makeNamespace('disruption');
  const resource = 'example.com/one';
  await provide(first, resource, '1');
  const finalizers = ['example.com/test-finalizer'];
  const one = needs(resource, '1');
  await makePod(namespace, pod('victim', one, { ...on(first), priorityClassName: 'low' }, { finalizers }));
  await running(namespace, 'victim');
  await makePod(namespace, pod('preemptor', one, { ...on(first), priorityClassName: 'high' }));
  const place = `${core}/namespaces/${namespace}/pods/victim`;
  const conditions = await until('the victim is deleted', async () => {
    const { object } = await ask('GET', place);
    return object.metadata.deletionTimestamp && object.status.conditions;
  });
  const found = conditions.find(({ type }: Json) => type === 'DisruptionTarget');
  t.match(found, { status: 'True', reason: 'PreemptionByScheduler' });
  await patch(place, { metadata: { finalizers: null } });
  await running(namespace, 'preemptor');
});

await t.test('verify PriorityClass endpoints can be operated with different HTTP methods', async (t) => {
  const [one, two] = [await makeClass('endpoint-1', 1), await makeClass('endpoint-2', 2)];
  const [placeOne, placeTwo] = [`${classes}/endpoint-1`, `${classes}/endpoint-2`];
  t.equal((await patch(placeOne, { value: 10 }, strategic)).code, 422, 'a patch cannot change the value');
  t.equal((await ask('PUT', placeTwo, { body: { ...two, value: 20 } })).code, 422);
  const description = 'updated description';
  t.equal((await patch(placeOne, { description }, strategic)).code, 200);
  t.equal((await ask('PUT', placeTwo, { body: { ...two, description } })).code, 200);
  t.equal((await ask('GET', classes)).code, 200);
  t.match((await ask('GET', placeOne)).object, { value: one.value, description });
  t.match((await ask('GET', placeTwo)).object, { value: two.value, description });
});

await t.test('validates resource limits of pods that are allowed to run', async (t) => {
  const namespace = await makeNamespace('limits');
  for (const name of names) {
    await patch(`${core}/nodes/${name}`, { metadata: { labels: { node: name } } });
    await makePod(namespace, pod(`filler-${name}`, needs('cpu', '2800m'), { nodeSelector: { node: name } }));
    await running(namespace, `filler-${name}`);
  }
  await makePod(namespace, pod('additional', needs('cpu', '2')));
  t.match(await unschedulable(namespace, 'additional'), /2 Insufficient cpu/);
  const { items } = (await ask('GET', `${core}/namespaces/${namespace}/pods`)).object;
  t.equal(items.filter(({ spec }: Json) => spec.nodeName).length, names.length);
  await ask('DELETE', `${core}/namespaces/${namespace}`);
});

await t.test('validates that NodeSelector is respected', async (t) => {
  const namespace = await makeNamespace('selectors');
  await makePod(namespace, pod('restricted', {}, { nodeSelector: { label: 'nonempty' } }));
  t.match(await unschedulable(namespace, 'restricted'), /didn't match Pod's node affinity\/selector/);
  const label = { 'example.com/random': '42' };
  await patch(`${core}/nodes/${second}`, { metadata: { labels: label } });
  await makePod(namespace, pod('with-labels', {}, { nodeSelector: label }));
  t.equal((await running(namespace, 'with-labels')).spec.nodeName, second);
});

await t.test('validates that there exists conflict between pods with same hostPort', async (t) => {
  const namespace = await makeNamespace('host-ports');
  const port = (hostIP: string) => ({
    ports: [{ containerPort: 8080, hostPort: 54322, protocol: 'TCP', ...(hostIP && { hostIP }) }],
  });
  await makePod(namespace, pod('pod4', port(''), on(first)));
  await running(namespace, 'pod4');
  await makePod(namespace, pod('pod5', port('192.0.2.1'), on(first)));
  t.match(await unschedulable(namespace, 'pod5'), /free ports/);
});

await t.test('should schedule a Pod requesting a RuntimeClass', async (t) => {
  const runtimes = '/apis/node.k8s.io/v1/runtimeclasses';
  for (const [name, overhead] of [
    ['plain', undefined],
    ['heavy', { cpu: '10m', memory: '1Mi' }],
  ] as const) {
    const namespace = await makeNamespace(`runtime-${name}`);
    const more = overhead === undefined ? {} : { overhead: { podFixed: overhead } };
    const body = {
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name },
      handler: 'h',
      ...more,
    };
    t.equal((await ask('POST', runtimes, { body })).code, 201);
    await makePod(namespace, pod('one', {}, { runtimeClassName: name }));
    const scheduled = await running(namespace, 'one');
    t.ok(names.includes(scheduled.spec.nodeName));
    t.same(scheduled.spec.overhead, overhead);
    t.equal((await ask('DELETE', `${runtimes}/${name}`)).code, 200);
  }
});

await t.test('a taint evicts each pod after the time for which the pod tolerates the taint', async (t) => {
  const namespace = await makeNamespace('taints');
  const taint = { key: 'example.com/evict', value: 'yes', effect: 'NoExecute' };
  const tolerating = (seconds: number) => ({
    tolerations: [{ ...taint, tolerationSeconds: seconds }],
    ...on(second),
  });
  const setTaints = async (taints: readonly Json[]) =>
    t.equal((await patch(`${core}/nodes/${second}`, { spec: { taints } })).code, 200);
  const exists = async (name: string) => {
    const { code, object } = await ask('GET', `${core}/namespaces/${namespace}/pods/${name}`);
    return code === 200 && !object.metadata.deletionTimestamp;
  };
  await makePod(namespace, pod('kept', {}, tolerating(10)));
  await running(namespace, 'kept');
  await setTaints([taint]);
  await sleep(2_000);
  t.ok(await exists('kept'), 'the pod tolerates the taint');
  await setTaints([]);
  await sleep(75_000);
  t.ok(await exists('kept'), 'removing taint cancels eviction');
  await makePod(namespace, pod('short', {}, tolerating(5)));
  await makePod(namespace, pod('longer', {}, tolerating(25)));
  for (const name of ['short', 'longer']) await running(namespace, name);
  await setTaints([taint]);
  await until('the first pod is evicted', async () => !(await exists('short')));
  t.ok(await exists('longer'), 'evicts pods with minTolerationSeconds');
  await until('the second pod is evicted', async () => !(await exists('longer')));
  await setTaints([]);
});
