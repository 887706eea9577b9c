/**
 * Kubernetes' conformance tests of the controllers that run workloads. The nodes exist only in the API, and
 * their pods start at once.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { addFakeNodes } from './testing/fake-nodes.ts';
import { core, pod } from './testing/objects.ts';
import { type Json, openCluster } from './testing/open-cluster.ts';

t.setTimeout(900_000);
const cluster = await openCluster(t);
const { ask, patch, watch, namespace: makeNamespace } = cluster;
const { names } = await addFakeNodes(t, cluster, ['fake-1', 'fake-2', 'fake-3']);

const labels = { name: 'conformance' };
const hang = { command: ['hang'] };
const template = (container: Json = {}, spec: Json = {}, more: Json = labels) => ({
  metadata: { labels: more },
  spec: { terminationGracePeriodSeconds: 0, ...pod('any', container, spec).spec },
});
const selector = { matchLabels: labels };

/** The requests for the objects of one namespace. */
async function open(name: string) {
  const namespace = await makeNamespace(name);
  const pathOf = (kind: string, group: string): string => {
    const resource = `${kind.toLowerCase()}s`;
    const root = group === 'v1' ? '/api/v1' : `/apis/${group}`;
    return `${root}/namespaces/${namespace}/${resource}`;
  };
  const pods = pathOf('Pod', 'v1');
  const list = async (path: string): Promise<readonly Json[]> => (await ask('GET', path)).object.items ?? [];
  return {
    pods,
    make: async (apiVersion: string, kind: string, objectName: string, spec: Json, metadata: Json = {}) => {
      const path = pathOf(kind, apiVersion);
      const body = { apiVersion, kind, metadata: { name: objectName, ...metadata }, spec };
      const { code, text } = await ask('POST', path, { body });
      if (code !== 201) throw new Error(text);
      return `${path}/${objectName}`;
    },
    get: async (path: string): Promise<Json> => (await ask('GET', path)).object,
    list,
    /** Returns the pods that are not being deleted. */
    livePods: async (): Promise<readonly Json[]> =>
      (await list(pods)).filter(({ metadata }) => !metadata.deletionTimestamp),
    sets: () => list(pathOf('ReplicaSet', 'apps/v1')),
  };
}

const ownerOf = ({ metadata }: Json): string | undefined =>
  metadata.ownerReferences?.find(({ controller }: Json) => controller)?.kind;
const imageOf = ({ spec }: Json): string => spec.containers[0].image;

for (const [kind, apiVersion, chosen] of [
  ['ReplicationController', 'v1', labels],
  ['ReplicaSet', 'apps/v1', selector],
] as const) {
  await t.test(`a ${kind} should adopt matching pods and release no longer matching pods`, async (t) => {
    const { make, get, livePods, pods } = await open(`adopt-${kind.toLowerCase()}`);
    await ask('POST', pods, { body: pod('orphan', {}, {}, { labels }) });
    await make(apiVersion, kind, 'owner', { replicas: 1, selector: chosen, template: template() });
    await until('the pod is adopted', async () => ownerOf(await get(`${pods}/orphan`)) === kind);
    t.equal((await livePods()).length, 1);
    await patch(`${pods}/orphan`, { metadata: { labels: { name: 'not-matching' } } });
    await until('the pod is released', async () => ownerOf(await get(`${pods}/orphan`)) === undefined);
    await until('another pod replaces the released pod', async () => (await livePods()).length === 2);
  });

  await t.test(`a ${kind} should surface a failure condition on exceeded quota`, async (t) => {
    const { make, get } = await open(`quota-${kind.toLowerCase()}`);
    const quota = await make('v1', 'ResourceQuota', 'two', { hard: { pods: '2' } });
    await until('the quota is in force', async () => (await get(quota)).status?.hard?.pods === '2');
    const spec = { replicas: 3, selector: chosen, template: template() };
    const path = await make(apiVersion, kind, 'large', spec);
    const failure = async () =>
      ((await get(path)).status?.conditions ?? []).find(({ type }: Json) => type === 'ReplicaFailure');
    t.match(await until('the condition is set', failure), { status: 'True', reason: 'FailedCreate' });
    await patch(path, { spec: { replicas: 2 } });
    await until('the condition is gone', async () => (await failure()) === undefined);
  });
}

await t.test('the garbage collector deletes or orphans the pods of a ReplicationController', async (t) => {
  for (const propagationPolicy of ['Background', 'Orphan']) {
    const { make, get, livePods } = await open(`gc-rc-${propagationPolicy.toLowerCase()}`);
    const spec = { replicas: 10, selector: labels, template: template() };
    const path = await make('v1', 'ReplicationController', 'rc', spec);
    await until('ten pods exist', async () => (await get(path)).status?.replicas === 10);
    t.equal((await ask('DELETE', path, { body: { propagationPolicy } })).code, 200);
    await until('the controller is gone', async () => (await ask('GET', path)).code === 404);
    if (propagationPolicy === 'Background')
      await until('the pods are gone', async () => (await livePods()).length === 0);
    else {
      await sleep(10_000);
      t.same((await livePods()).map(ownerOf), Array(10).fill(undefined), 'the pods stay');
    }
  }
});

await t.test('the garbage collector deletes or orphans the ReplicaSet of a Deployment', async (t) => {
  for (const propagationPolicy of ['Background', 'Orphan']) {
    const { make, sets } = await open(`gc-deployment-${propagationPolicy.toLowerCase()}`);
    const path = await make('apps/v1', 'Deployment', 'd', { replicas: 2, selector, template: template() });
    await until('there is a ReplicaSet', async () => (await sets()).length === 1);
    await ask('DELETE', path, { body: { propagationPolicy } });
    if (propagationPolicy === 'Background')
      await until('the ReplicaSet is gone', async () => (await sets()).length === 0);
    else {
      await until('the ReplicaSet has no owner', async () => (await sets()).every((set) => !ownerOf(set)));
      await sleep(5_000);
      t.equal((await sets()).length, 1, 'the ReplicaSet stays');
    }
  }
});

await t.test('a Deployment adopts an old ReplicaSet, replaces its pods, and deletes it', async (t) => {
  const { make, get, sets, livePods } = await open('rolling');
  const revision = { 'deployment.kubernetes.io/revision': '3546343826724305832' };
  const old = await make(
    'apps/v1',
    'ReplicaSet',
    'old',
    { replicas: 1, selector, template: template({ image: 'old' }) },
    { labels, annotations: revision },
  );
  await until('the old pod runs', async () => (await get(old)).status?.readyReplicas === 1);
  const spec = { replicas: 1, selector, template: template({ image: 'new' }) };
  const path = await make('apps/v1', 'Deployment', 'web', spec);
  await until('the new pod replaces the old one', async () => {
    const found = await livePods();
    return found.length === 1 && imageOf(found[0]) === 'new';
  });
  const [first, second] = (await sets()).toSorted((a, b) => b.spec.replicas - a.spec.replicas);
  t.equal(first.metadata.annotations['deployment.kubernetes.io/revision'], '3546343826724305833');
  t.match(second, { metadata: { name: 'old' }, spec: { replicas: 0 } });
  t.equal(ownerOf(second), 'Deployment');
  await patch(path, { spec: { revisionHistoryLimit: 0 } });
  await until('old ReplicaSets are deleted', async () => (await sets()).length === 1);
});

await t.test('RecreateDeployment should delete old pods and create new ones', async (t) => {
  const { make, get, pods } = await open('recreate');
  const spec = {
    replicas: 1,
    selector,
    template: template({ image: 'old' }),
    strategy: { type: 'Recreate' },
  };
  const path = await make('apps/v1', 'Deployment', 'web', spec);
  await until('the pod runs', async () => (await get(path)).status?.readyReplicas === 1);
  const seen = await watch(pods);
  await patch(path, { spec: { template: { spec: { containers: [{ name: 'c', image: 'new' }] } } } });
  await until('the new pod runs', async () => {
    const { status, metadata } = await get(path);
    return (
      status.observedGeneration === metadata.generation &&
      status.updatedReplicas === 1 &&
      status.readyReplicas === 1
    );
  });
  const order = seen.events
    .filter(({ type, object }) => type === 'DELETED' || (type === 'ADDED' && imageOf(object) === 'new'))
    .map(({ type }) => type);
  t.same(order.slice(0, 2), ['DELETED', 'ADDED'], 'old and new pods never run together');
});

await t.test('deployment should support proportional scaling and rollover', async (t) => {
  const { make, get, sets } = await open('proportional');
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 3, maxUnavailable: 2 } };
  const spec = { replicas: 10, selector, template: template({ image: 'old' }), strategy };
  const path = await make('apps/v1', 'Deployment', 'web', spec);
  await until('ten pods run', async () => (await get(path)).status?.availableReplicas === 10);
  const change = (container: Json) =>
    patch(path, { spec: { template: { spec: { containers: [container] } } } });
  await change({ name: 'c', image: 'bad', ...hang });
  const sizes = async () =>
    (await sets())
      .map(
        ({
          spec: {
            replicas,
            template: { spec: own },
          },
        }) => `${own.containers[0].image} ${replicas}`,
      )
      .sort()
      .join();
  await until('the update stops at the limits', async () => (await sizes()) === 'bad 5,old 8');
  await patch(`${path}/scale`, { spec: { replicas: 30 } });
  await until('both ReplicaSets grow in proportion', async () => (await sizes()) === 'bad 13,old 20');
  await change({ name: 'c', image: 'good', command: null });
  await until(
    'the last template replaces both ReplicaSets',
    async () => (await sizes()) === 'bad 0,good 30,old 0',
  );
  t.pass('the rollover is complete');
});

await t.test('StatefulSets scale in order, and halt if a pod is unhealthy', async (t) => {
  const { make, get, livePods, pods } = await open('stateful');
  const namesOf = async () =>
    (await livePods())
      .map(({ metadata }) => metadata.name)
      .sort()
      .join();
  const spec = { replicas: 1, selector, serviceName: 'test', template: template() };
  const path = await make('apps/v1', 'StatefulSet', 'ss', spec);
  await until('the first pod is ready', async () => (await get(path)).status?.readyReplicas === 1);
  const setReady = async (status: string) => {
    for (const { metadata } of await livePods())
      await patch(`${pods}/${metadata.name}/status`, { status: { conditions: [{ type: 'Ready', status }] } });
  };
  const seen = await watch(pods);
  await setReady('False');
  await until('the StatefulSet reports no ready pod', async () => !(await get(path)).status?.readyReplicas);
  await patch(path, { spec: { replicas: 3 } });
  await sleep(5_000);
  t.equal(await namesOf(), 'ss-0', 'scaling up waits for the unhealthy pod');
  await setReady('True');
  await until('three pods are ready', async () => (await get(path)).status?.readyReplicas === 3);
  await setReady('False');
  await until('the StatefulSet reports no ready pod', async () => !(await get(path)).status?.readyReplicas);
  await patch(path, { spec: { replicas: 0 } });
  await sleep(5_000);
  t.equal(await namesOf(), 'ss-0,ss-1,ss-2', 'scaling down waits too');
  await setReady('True');
  await until('all pods are gone', async () => (await livePods()).length === 0);
  const order = (type: string) =>
    seen.events.filter((event) => event.type === type).map(({ object }) => object.metadata.name);
  t.same(order('ADDED').slice(-2), ['ss-1', 'ss-2']);
  await until('the last pod is gone', async () => order('DELETED').length === 3);
  t.same(order('DELETED'), ['ss-2', 'ss-1', 'ss-0'], 'the pods are deleted in reverse order');
  const parallel = { ...spec, replicas: 3, podManagementPolicy: 'Parallel', template: template(hang) };
  await ask('DELETE', path);
  await make('apps/v1', 'StatefulSet', 'burst', parallel);
  await until(
    'all three pods are created, although none is ready',
    async () => (await livePods()).length === 3,
  );
});

await t.test('StatefulSets perform rolling updates, roll backs and canary updates', async (t) => {
  const { make, get, livePods } = await open('stateful-updates');
  const spec = { replicas: 3, selector, serviceName: 'test', template: template({ image: 'old' }) };
  const path = await make('apps/v1', 'StatefulSet', 'ss', spec);
  const images = async () =>
    (await livePods())
      .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
      .map(imageOf)
      .join();
  const settled = (wanted: string) =>
    until(`the images are ${wanted}`, async () => {
      const { status } = await get(path);
      return status?.readyReplicas === 3 && (await images()) === wanted;
    });
  const update = (image: string, partition: number) =>
    patch(path, {
      spec: {
        template: { spec: { containers: [{ name: 'c', image }] } },
        updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition } },
      },
    });
  await settled('old,old,old');
  const before = (await get(path)).status.currentRevision;
  await update('new', 3);
  await sleep(3_000);
  t.equal(await images(), 'old,old,old', 'no pod is above the partition');
  await update('new', 2);
  await settled('old,old,new');
  await update('new', 0);
  await settled('new,new,new');
  await until('the update is complete', async () => {
    const { status } = await get(path);
    return status.currentRevision === status.updateRevision && status.currentRevision !== before;
  });
  await update('old', 0);
  await settled('old,old,old');
  await until('the first revision is back', async () => (await get(path)).status.currentRevision === before);
});

await t.test('DaemonSets run on chosen nodes, replace failed pods, and roll back', async (t) => {
  const { make, get, livePods, pods } = await open('daemons');
  const path = await make('apps/v1', 'DaemonSet', 'ds', { selector, template: template({ image: 'old' }) });
  const nodesOf = async () =>
    (await livePods())
      .map(({ spec }) => spec.nodeName)
      .sort()
      .join();
  const all = names.toSorted().join();
  // A DaemonSet also creates a pod on the agent's own node, although that node is cordoned. Ignore this pod.
  const onFakes = async () =>
    (await nodesOf())
      .split(',')
      .filter((name) => names.includes(name))
      .join();
  await until('each node has a pod', async () => (await onFakes()) === all);
  const [victim] = (await livePods()).filter(({ spec }) => names.includes(spec.nodeName));
  await patch(`${pods}/${victim.metadata.name}/status`, { status: { phase: 'Failed' } });
  await until('the failed pod is replaced', async () => {
    const found = await livePods();
    return found.every(({ metadata }) => metadata.uid !== victim.metadata.uid) && (await onFakes()) === all;
  });
  await patch(path, { spec: { template: { spec: { nodeSelector: { color: 'blue' } } } } });
  await until('no node matches', async () => (await livePods()).length === 0);
  await patch(`${core}/nodes/${names[0]}`, { metadata: { labels: { color: 'blue' } } });
  await until('the labelled node has a pod', async () => (await nodesOf()) === names[0]);
  await patch(`${core}/nodes/${names[0]}`, { metadata: { labels: { color: 'green' } } });
  await until('the pod leaves the node', async () => (await livePods()).length === 0);
  await patch(path, { spec: { template: { spec: { nodeSelector: { color: null } } } } });
  await until('each node has a pod again', async () => (await onFakes()) === all);
  await until('the pods are available', async () => (await get(path)).status.numberAvailable >= names.length);
  const kept = new Set((await livePods()).map(({ metadata }) => metadata.uid));
  const image = (value: string, container: Json = {}) =>
    patch(path, {
      spec: { template: { spec: { containers: [{ name: 'c', image: value, ...container }] } } },
    });
  await image('bad', hang);
  await until('one pod has the bad image', async () =>
    (await livePods()).some((one) => imageOf(one) === 'bad'),
  );
  await image('old');
  await until('the bad pod is gone', async () => {
    const found = await livePods();
    return (await onFakes()) === all && found.every((one) => imageOf(one) === 'old');
  });
  const restarted = (await livePods()).filter(({ metadata }) => !kept.has(metadata.uid));
  t.equal(restarted.length, 1, 'the rollback restarts only the pod with the bad image');
  await image('new');
  await until('all pods are updated', async () => (await livePods()).every((one) => imageOf(one) === 'new'));
});

await t.test('Jobs complete, fail by their policy, and give indexes to their pods', async (t) => {
  const { make, get, livePods, pods } = await open('jobs');
  const job = (command: readonly string[], more: Json = {}) => ({
    ...more,
    template: { spec: template({ command }, { restartPolicy: 'Never' }).spec },
  });
  const has = (path: string, type: string) =>
    until(`${path} is ${type}`, async () =>
      (await get(path)).status?.conditions?.find((one: Json) => one.type === type && one.status === 'True'),
    );
  const counts = { parallelism: 2, completions: 4 };
  const plain = await make('batch/v1', 'Job', 'plain', job(['exit', '0'], counts));
  await has(plain, 'Complete');
  t.equal((await get(plain)).status.succeeded, 4);
  const indexed = { ...counts, completionMode: 'Indexed' };
  await has(await make('batch/v1', 'Job', 'indexed', job(['exit', '0'], indexed)), 'Complete');
  const own = (await livePods()).filter(({ metadata }) => metadata.labels['job-name'] === 'indexed');
  t.same(
    own.map(({ spec }) => spec.hostname).sort(),
    [0, 1, 2, 3].map((i) => `indexed-${i}`),
  );
  const onExitCodes = { containerName: 'c', operator: 'In', values: [42] };
  const podFailurePolicy = { rules: [{ action: 'FailJob', onExitCodes }] };
  const early = job(['exit', '42'], { ...counts, backoffLimit: 6, podFailurePolicy });
  t.match(await has(await make('batch/v1', 'Job', 'early', early), 'Failed'), { reason: 'PodFailurePolicy' });
  const running = await make('batch/v1', 'Job', 'running', job(['run'], { parallelism: 2 }));
  await until('two pods run', async () => (await get(running)).status?.active === 2);
  const [first] = (await livePods()).filter(({ metadata }) => metadata.labels['job-name'] === 'running');
  const place = `${pods}/${first.metadata.name}`;
  await patch(place, { metadata: { ownerReferences: null } });
  await until('the orphan is adopted again', async () => ownerOf(await get(place)) === 'Job');
  await patch(place, { metadata: { labels: null } });
  await until('the pod is released', async () => ownerOf(await get(place)) === undefined);
  await ask('DELETE', running, { body: { propagationPolicy: 'Foreground' } });
  await until('the job is gone', async () => (await ask('GET', running)).code === 404);
});

await t.test('a disruption budget blocks an eviction until it is updated to allow it', async (t) => {
  const { make, get, livePods, pods } = await open('budget');
  await make('apps/v1', 'ReplicaSet', 'rs', { replicas: 3, selector, template: template() });
  const budget = await make('policy/v1', 'PodDisruptionBudget', 'pdb', { minAvailable: 3, selector });
  await until('the budget counts three healthy pods', async () => {
    const { status } = await get(budget);
    return status?.currentHealthy === 3 && status.disruptionsAllowed === 0;
  });
  const [first] = await livePods();
  const { name } = first.metadata;
  const evict = () =>
    ask('POST', `${pods}/${name}/eviction`, {
      body: { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } },
    });
  t.equal((await evict()).code, 429);
  await patch(budget, { spec: { minAvailable: 2 } });
  await until(
    'the budget allows the eviction',
    async () => (await get(budget)).status.disruptionsAllowed === 1,
  );
  t.equal((await evict()).code, 201);
  await until('the pod is replaced', async () => {
    const found = await livePods();
    return found.length === 3 && found.every(({ metadata }) => metadata.name !== name);
  });
});
