/**
 * Kubernetes' conformance tests of the scheduler and of taints. The nodes exist only in the API, and their
 * pods start at once. Each test has its own resource or label, so that the tests can share the nodes.
 */
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { mainFile } from '../../../testing/program.ts';
import { until } from '../../../testing/until.ts';
import { addFakeNodes } from './testing/fake-nodes.ts';
import { core, pod, strategic } from './testing/objects.ts';
import { type Json, openCluster } from './testing/open-cluster.ts';
import { holdsFor } from './testing/workload-steps.ts';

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

/**
 * Waits until the scheduler reports that no node fits. Returns the message that the scheduler has put into
 * its event and into the pod's condition.
 */
function unschedulable(namespace: string, name: string): Promise<string> {
  return until(`${name} fits nowhere`, async () => {
    const { items } = (await ask('GET', `${core}/namespaces/${namespace}/events`)).object;
    const { object } = await ask('GET', `${core}/namespaces/${namespace}/pods/${name}`);
    const { message } = object.status.conditions.find(({ reason }: Json) => reason === 'Unschedulable');
    const isTold = items.some(
      (one: Json) =>
        one.involvedObject.name === name &&
        one.type === 'Warning' &&
        one.reason === 'FailedScheduling' &&
        one.message === message,
    );
    return isTold && !object.spec.nodeName && message;
  });
}

/** Runs a pod without requirements, deletes it, and returns its node. */
async function findNode(namespace: string): Promise<string> {
  await makePod(namespace, pod('without-label'));
  const { spec } = await running(namespace, 'without-label');
  await ask('DELETE', `${core}/namespaces/${namespace}/pods/without-label`, {
    body: { gracePeriodSeconds: 0 },
  });
  return spec.nodeName;
}

for (const [name, value] of [
  ['low', 1],
  ['medium', 100],
  ['high', 1000],
] as const)
  await makeClass(name, value);

for (const [title, namespaceOf, priorityClassName] of [
  ['SchedulerPreemption validates basic preemption works', (own: string) => own, 'high'],
  [
    'SchedulerPreemption validates lower priority pod preemption by critical pod',
    () => 'kube-system',
    'system-cluster-critical',
  ],
] as const) {
  await t.test(title, async (t) => {
    const namespace = await makeNamespace(`preempt-${priorityClassName}`);
    const resource = `example.com/${priorityClassName}`;
    for (const name of names) await provide(name, resource, '5');
    const two = needs(resource, '2');
    const others = [
      ['medium-1', first],
      ['medium-2', second],
      ['medium-3', second],
    ] as const;
    await makePod(namespace, pod('low', two, { ...onField(first), priorityClassName: 'low' }));
    for (const [name, node] of others)
      await makePod(namespace, pod(name, two, { ...onField(node), priorityClassName: 'medium' }));
    for (const name of ['low', ...others.map(([one]) => one)]) await running(namespace, name);
    const where = namespaceOf(namespace);
    await makePod(where, pod('preemptor', two, { priorityClassName }));
    t.equal((await running(where, 'preemptor')).spec.nodeName, first);
    const victim = await ask('GET', `${core}/namespaces/${namespace}/pods/low`);
    t.ok(
      victim.code === 404 || victim.object.metadata.deletionTimestamp,
      'the pod with low priority is deleted',
    );
    for (const [name] of others) t.ok(await exists(namespace, name), `${name} stays`);
  });
}

await t.test(
  'SchedulerPreemption PreemptionExecutionPath runs ReplicaSets to verify preemption running path',
  async (t) => {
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
  },
);

await t.test(
  'SchedulerPreemption validates pod disruption condition is added to the preempted pod',
  async (t) => {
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
  },
);

await t.test(
  'SchedulerPreemption PriorityClass endpoints verify PriorityClass endpoints can be operated with different HTTP methods',
  async (t) => {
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
  },
);

await t.test('SchedulerPredicates validates resource limits of pods that are allowed to run', async (t) => {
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

await t.test('SchedulerPredicates validates that NodeSelector is respected if not matching', async (t) => {
  const namespace = await makeNamespace('other-selector');
  await makePod(namespace, pod('restricted', {}, { nodeSelector: { label: 'nonempty' } }));
  t.match(await unschedulable(namespace, 'restricted'), /didn't match Pod's node affinity\/selector/);
});

await t.test('SchedulerPredicates validates that NodeSelector is respected if matching', async (t) => {
  const namespace = await makeNamespace('selector');
  const node = await findNode(namespace);
  const label = { 'example.com/random': '42' };
  t.match(
    (await patch(`${core}/nodes/${node}`, { metadata: { labels: label } })).object.metadata.labels,
    label,
  );
  await makePod(namespace, pod('with-labels', {}, { nodeSelector: label }));
  t.equal((await running(namespace, 'with-labels')).spec.nodeName, node);
});

await t.test(
  'SchedulerPredicates validates that there exists conflict between pods with same hostPort and protocol but one using 0.0.0.0 hostIP',
  async (t) => {
    const namespace = await makeNamespace('host-ports');
    const port = (hostIP: string) => ({
      ports: [{ containerPort: 8080, hostPort: 54322, protocol: 'TCP', ...(hostIP && { hostIP }) }],
    });
    const node = await findNode(namespace);
    await makePod(namespace, pod('pod4', port(''), on(node)));
    await running(namespace, 'pod4');
    await makePod(namespace, pod('pod5', port('192.0.2.1'), on(node)));
    t.match(await unschedulable(namespace, 'pod5'), /free ports/);
  },
);

for (const [title, name, overhead] of [
  ['without PodOverhead', 'plain', undefined],
  ['and initialize its Overhead', 'heavy', { cpu: '10m', memory: '1Mi' }],
] as const) {
  await t.test(`RuntimeClass should schedule a Pod requesting a RuntimeClass ${title}`, async (t) => {
    const runtimes = '/apis/node.k8s.io/v1/runtimeclasses';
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
    const { spec } = await running(namespace, 'one');
    t.ok(names.includes(spec.nodeName));
    t.same([spec.runtimeClassName, spec.overhead], [name, overhead]);
    t.equal((await ask('DELETE', `${runtimes}/${name}`)).code, 200);
  });
}

await t.test('a profile in the settings of the cluster applies without a restart', async (t) => {
  const namespace = await makeNamespace('profiles');
  await makePod(namespace, pod('waiting', {}, { schedulerName: 'pool' }));
  const set = (profiles: string) =>
    spawnSync(
      process.execPath,
      [mainFile, 'config', 'set', '--socket', cluster.node.socket, '--', 'scheduler.profiles', profiles],
      { encoding: 'utf8' },
    );
  t.match(set('- { schedulerName: pool, plugin: {} }'), {
    status: 2,
    stderr: /scheduler\.profiles\[0\]\.plugin: there is no such field; did you mean "plugins"/,
  });
  const args = { addedAffinity: onField(second).affinity.nodeAffinity };
  t.match(set(JSON.stringify([{ schedulerName: 'pool', pluginConfig: [{ name: 'NodeAffinity', args }] }])), {
    status: 0,
  });
  t.equal((await running(namespace, 'waiting')).spec.nodeName, second);
});

const taint = { key: 'example.com/evict', value: 'yes', effect: 'NoExecute' };

async function setTaints(taints: readonly Json[]): Promise<void> {
  const { code, text } = await patch(`${core}/nodes/${second}`, { spec: { taints } });
  if (code !== 200) throw new Error(text);
}

async function runTolerating(namespace: string, name: string, tolerationSeconds: number): Promise<void> {
  await makePod(namespace, pod(name, {}, { tolerations: [{ ...taint, tolerationSeconds }], ...on(second) }));
  await running(namespace, name);
}

async function exists(namespace: string, name: string): Promise<boolean> {
  const { code, object } = await ask('GET', `${core}/namespaces/${namespace}/pods/${name}`);
  return code === 200 && !object.metadata.deletionTimestamp;
}

await t.test('NoExecuteTaintManager Single Pod removing taint cancels eviction', async (t) => {
  const namespace = await makeNamespace('cancelled-taint');
  await runTolerating(namespace, 'kept', 10);
  await setTaints([taint]);
  t.ok(await holdsFor(2, () => exists(namespace, 'kept')), 'the pod tolerates the taint');
  await setTaints([]);
  t.ok(await holdsFor(75, () => exists(namespace, 'kept')), 'the pod stays beyond its toleration');
});

await t.test('NoExecuteTaintManager Multiple Pods evicts pods with minTolerationSeconds', async (t) => {
  const namespace = await makeNamespace('taints');
  await runTolerating(namespace, 'short', 5);
  await runTolerating(namespace, 'longer', 25);
  await setTaints([taint]);
  await until('the first pod is evicted', async () => !(await exists(namespace, 'short')));
  t.ok(await exists(namespace, 'longer'));
  await until('the second pod is evicted', async () => !(await exists(namespace, 'longer')));
  await setTaints([]);
});
