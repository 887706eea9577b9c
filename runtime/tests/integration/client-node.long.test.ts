/** Tests the unmodified official JavaScript client with three agents that stop and start. */
import {
  ApiException,
  ApiextensionsV1Api,
  AppsV1Api,
  CoordinationV1Api,
  CoreV1Api,
  CustomObjectsApi,
  KubeConfig,
  makeInformer,
  PatchStrategy,
  setHeaderOptions,
  type V1ConfigMap,
  Watch,
} from '@kubernetes/client-node';
import t from 'tap';
import { untilLeading } from '../../admin/testing/cluster-waits.ts';
import { realClock } from '../../datastore/clock.ts';
import { openEtcdStore } from '../../datastore/etcd/etcd-store.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const operator = makeOperator(t, t.testdir());
const operators = [{ name: operator.name, key: operator.key }];
const nodes = await makeNodes(t, { size: 3, api: true, more: { operators } });
for (const node of nodes) node.start();
await untilHighlyAvailable(nodes);
/**
 * Combine the kubeconfigs of all nodes. The nodes share one address and differ only in their ports, so a
 * single kubeconfig for the whole cluster cannot be used.
 */
const contexts = await Promise.all(
  nodes.map(async (node) => {
    const own = new KubeConfig();
    own.loadFromFile(await until('there is a kubeconfig', () => operator.kubeconfig(node)));
    const [cluster, user] = [own.getCurrentCluster(), own.getCurrentUser()];
    if (cluster === null || user === null) throw new Error('the kubeconfig names no cluster or no user');
    const name = node.address;
    return { cluster: { ...cluster, name }, user, context: { name, cluster: name, user: user.name } };
  }),
);

/** Returns a kubeconfig that lists all nodes and selects the given one. */
function configOf(node: TestNode): KubeConfig {
  const config = new KubeConfig();
  config.loadFromOptions({
    clusters: contexts.map(({ cluster }) => cluster),
    users: contexts.slice(0, 1).map(({ user }) => user),
    contexts: contexts.map(({ context }) => context),
    currentContext: node.address,
  });
  return config;
}

async function leaderOf(): Promise<TestNode> {
  return (await untilLeading(loopbackCluster(nodes))).leader;
}

/** Returns the status code with which a request was refused, or 200 if it succeeded. */
async function codeOf(asked: Promise<unknown>): Promise<number> {
  try {
    await asked;
    return 200;
  } catch (error) {
    if (error instanceof ApiException) return error.code;
    throw error;
  }
}

/**
 * Repeats a write until it succeeds, because a node without a leader refuses writes. The status code in
 * `alsoDone` also counts as success. It means that an earlier attempt took effect, but its answer was lost.
 */
async function insist(write: () => Promise<unknown>, alsoDone: number): Promise<void> {
  await until('a write is accepted', async () => {
    const code = await codeOf(write());
    return code === 200 || code === alsoDone;
  });
}

const [first, second, third] = nodes as [TestNode, TestNode, TestNode];
const core = configOf(first).makeApiClient(CoreV1Api);
const patchAs = (strategy: string) => setHeaderOptions('Content-Type', strategy);

await until('the API accepts writes', async () => {
  await core.createNamespace({ body: { metadata: { name: 'shop' } } });
  return true;
});
const namespace = 'shop';

await t.test('the client creates, reads, changes and deletes typed objects', async (t) => {
  const apps = configOf(second).makeApiClient(AppsV1Api);
  const template = {
    metadata: { labels: { app: 'web' } },
    spec: { containers: [{ name: 'c', image: 'c:1' }] },
  };
  const spec = { replicas: 2, selector: { matchLabels: { app: 'web' } }, template };
  const made = await apps.createNamespacedDeployment({
    namespace,
    body: { metadata: { name: 'web' }, spec },
  });
  t.match(made, { metadata: { generation: 1 }, spec: { strategy: { type: 'RollingUpdate' } } });
  t.ok(made.metadata?.creationTimestamp instanceof Date);
  const named = { namespace, name: 'web' };
  const read = await apps.readNamespacedDeployment(named);
  // Do not compare the status, because the controllers may have written it in the meantime.
  const identity = ({ metadata, spec }: typeof made) => [metadata?.uid, spec];
  t.same(identity(read), identity(made), 'another node returns the same object');
  for (const [strategy, body, image] of [
    [
      PatchStrategy.StrategicMergePatch,
      { spec: { template: { spec: { containers: [{ name: 'c', image: 'c:2' }] } } } },
      'c:2',
    ],
    [
      PatchStrategy.JsonPatch,
      [{ op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'c:3' }],
      'c:3',
    ],
    [
      PatchStrategy.MergePatch,
      { spec: { template: { spec: { containers: [{ name: 'd', image: 'd:1' }] } } } },
      'd:1',
    ],
  ] as const) {
    const patched = await apps.patchNamespacedDeployment({ ...named, body }, patchAs(strategy));
    t.same(
      patched.spec?.template.spec?.containers.map((one) => one.image),
      [image],
      strategy,
    );
  }
  const applied = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: { replicas: 5 },
  };
  const apply = (force: boolean) =>
    apps.patchNamespacedDeployment(
      { ...named, body: applied, fieldManager: 'scaler', force },
      patchAs(PatchStrategy.ServerSideApply),
    );
  t.equal(await codeOf(apply(false)), 409);
  t.match(await apply(true), { spec: { replicas: 5 } });
  t.match(await apps.readNamespacedDeploymentScale(named), { kind: 'Scale', spec: { replicas: 5 } });
  t.equal(
    await codeOf(apps.replaceNamespacedDeployment({ ...named, body: made })),
    409,
    'an update with an outdated resource version is refused',
  );
  const status = await apps.deleteNamespacedDeployment({ ...named, propagationPolicy: 'Background' });
  t.match(status, { status: 'Success' });
  t.equal(await codeOf(apps.readNamespacedDeployment(named)), 404);
});

await t.test('all pages of a list show the same state, from any node and during writes', async (t) => {
  const config = (name: string): V1ConfigMap => ({
    metadata: { name, labels: { set: 'parts' } },
    data: { name },
  });
  for (let number = 0; number < 7; number += 1)
    await core.createNamespacedConfigMap({ namespace, body: config(`p${number}`) });
  const selected = { namespace, labelSelector: 'set=parts', limit: 3 };
  const begin = await core.listNamespacedConfigMap(selected);
  await core.createNamespacedConfigMap({ namespace, body: config('p9') });
  await core.deleteNamespacedConfigMap({ namespace, name: 'p5' });
  const names = begin.items.map(({ metadata }) => metadata?.name);
  const versions = [begin.metadata?.resourceVersion];
  let next = begin.metadata?._continue;
  for (const node of [second, third]) {
    const part = await configOf(node)
      .makeApiClient(CoreV1Api)
      .listNamespacedConfigMap({ ...selected, _continue: next as string });
    names.push(...part.items.map(({ metadata }) => metadata?.name));
    versions.push(part.metadata?.resourceVersion);
    next = part.metadata?._continue;
  }
  t.same(names, ['p0', 'p1', 'p2', 'p3', 'p4', 'p5', 'p6']);
  t.equal(next, undefined, 'the third page is the last one');
  t.equal(new Set(versions).size, 1, 'all pages have the same resource version');
  await core.deleteCollectionNamespacedConfigMap({ namespace, labelSelector: 'set=parts' });
  t.same((await core.listNamespacedConfigMap(selected)).items, []);
});

await t.test('a watch sends the events after a resource version', async (t) => {
  const labelSelector = 'set=watched';
  const { metadata } = await core.listNamespacedConfigMap({ namespace, labelSelector });
  const told: string[] = [];
  const watch = await new Watch(configOf(third)).watch(
    `/api/v1/namespaces/${namespace}/configmaps`,
    { labelSelector, resourceVersion: metadata?.resourceVersion, allowWatchBookmarks: true },
    (phase: string, object: V1ConfigMap) => {
      if (phase !== 'BOOKMARK') told.push(`${phase} ${object.data?.v}`);
    },
    () => {},
  );
  const named = { namespace, name: 'w' };
  await core.createNamespacedConfigMap({
    namespace,
    body: { metadata: { name: 'w', labels: { set: 'watched' } }, data: { v: '1' } },
  });
  await core.patchNamespacedConfigMap(
    { ...named, body: { data: { v: '2' } } },
    patchAs(PatchStrategy.MergePatch),
  );
  await core.deleteNamespacedConfigMap(named);
  await until('the watch has sent three events', async () => told.length >= 3);
  t.same(told, ['ADDED 1', 'MODIFIED 2', 'DELETED 2']);
  watch.abort();
});

/**
 * Creates an informer for the ConfigMaps whose label `set` has this value. It records the events of each
 * object in `seen.told`, in order.
 */
function inform(set: string, config: KubeConfig) {
  const labelSelector = `set=${set}`;
  const seen = { told: new Map<string, string[]>(), lists: 0, errors: 0 };
  const informer = makeInformer<V1ConfigMap>(
    config,
    `/api/v1/namespaces/${namespace}/configmaps`,
    async () => {
      seen.lists += 1;
      return await config.makeApiClient(CoreV1Api).listNamespacedConfigMap({ namespace, labelSelector });
    },
    labelSelector,
  );
  for (const verb of ['add', 'update', 'delete'] as const) {
    informer.on(verb, ({ metadata, data }) => {
      const name = metadata?.name ?? '';
      seen.told.set(name, [...(seen.told.get(name) ?? []), `${verb} ${data?.v}`]);
    });
  }
  return { informer, seen };
}

/** Creates, changes and deletes an object through one node. */
async function live(set: string, name: string, node: TestNode): Promise<void> {
  const api = configOf(node).makeApiClient(CoreV1Api);
  const body = { metadata: { name, labels: { set } }, data: { v: '1' } };
  await insist(() => api.createNamespacedConfigMap({ namespace, body }), 409);
  for (const v of ['2', '3']) {
    const patch = { namespace, name, body: { data: { v } } };
    await insist(() => api.patchNamespacedConfigMap(patch, patchAs(PatchStrategy.MergePatch)), 200);
  }
  await insist(() => api.deleteNamespacedConfigMap({ namespace, name }), 404);
}

await t.test('an informer continues at another node without missing or repeating events', async (t) => {
  const config = configOf(await leaderOf());
  const { informer, seen } = inform('lives', config);
  let asked = await leaderOf();
  let isOver = false;
  informer.on('error', () => {
    // The informer also reports an error when it is stopped.
    if (isOver) return;
    seen.errors += 1;
    // Behave like a client: use the next context of the kubeconfig, and continue from the last resource
    // version.
    asked = nodes[(nodes.indexOf(asked) + 1) % nodes.length] as TestNode;
    config.setCurrentContext(asked.address);
    informer.start().catch(() => {});
  });
  // Stop the informer even if the test fails. Otherwise it would reconnect without a pause, for ever.
  t.teardown(async () => {
    isOver = true;
    await informer.stop();
  });
  await informer.start();
  const names: string[] = [];
  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    const lost = asked;
    const errors = seen.errors;
    const writer = nodes.find((node) => node !== lost) as TestNode;
    const lives = Array.from({ length: 12 }, (_, index) => `${signal.toLowerCase()}-${index}`);
    names.push(...lives);
    for (const [index, name] of lives.entries()) {
      if (index === 4) await lost.stop(signal);
      await live('lives', name, writer);
    }
    await until('the informer has left the stopped node', async () => seen.errors > errors);
    lost.start();
    await untilHighlyAvailable(nodes);
    const back = configOf(lost).makeApiClient(CoreV1Api);
    await until(
      'the restarted node serves requests',
      async () => (await codeOf(back.readNamespace({ name: namespace }))) === 200,
    );
  }
  await until(
    'the last event has arrived',
    async () => seen.told.get(names.at(-1) ?? '')?.at(-1) === 'delete 3',
  );
  const whole = ['add 1', 'update 2', 'update 3', 'delete 3'];
  t.same(Object.fromEntries(seen.told), Object.fromEntries(names.map((name) => [name, whole])));
  t.equal(seen.lists, 1, 'the informer listed the objects only once');
});

await t.test('an informer lists objects again if the events that it missed were compacted', async (t) => {
  const { informer, seen } = inform('late', configOf(second));
  const make = (name: string) =>
    core.createNamespacedConfigMap({
      namespace,
      body: { metadata: { name, labels: { set: 'late' } }, data: { v: '1' } },
    });
  for (const name of ['goes', 'stays', 'changes']) await make(name);
  await informer.start();
  await until('the informer knows the three objects', async () => seen.told.size === 3);
  await informer.stop();
  await core.deleteNamespacedConfigMap({ namespace, name: 'goes' });
  await make('comes');
  const changed = await core.patchNamespacedConfigMap(
    { namespace, name: 'changes', body: { data: { v: '2' } } },
    patchAs(PatchStrategy.MergePatch),
  );
  const store = openEtcdStore({
    endpoints: [`unix:${second.etcdSocket}`],
    dependencies: { clock: realClock, random: Math.random },
  });
  t.teardown(() => store.close());
  await store.compact(Number(changed.metadata?.resourceVersion));
  await informer.start();
  await until(
    'the informer has listed the objects again',
    async () => seen.lists === 2 && seen.told.size === 4,
  );
  t.same(Object.fromEntries(seen.told), {
    goes: ['add 1', 'delete 1'],
    stays: ['add 1'],
    changes: ['add 1', 'update 2'],
    comes: ['add 1'],
  });
  await core.deleteNamespacedConfigMap({ namespace, name: 'comes' });
  await until('the informer reports a later deletion', async () => seen.told.get('comes')?.length === 2);
  await informer.stop();
});

await t.test('the client creates, reads, changes and deletes custom objects', async (t) => {
  const [group, version, plural] = ['toys.example.com', 'v1', 'kites'];
  const schema = {
    type: 'object',
    properties: { spec: { type: 'object', properties: { length: { type: 'integer', minimum: 1 } } } },
  };
  const definitions = configOf(third).makeApiClient(ApiextensionsV1Api);
  await definitions.createCustomResourceDefinition({
    body: {
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural, kind: 'Kite' },
        versions: [{ name: version, served: true, storage: true, schema: { openAPIV3Schema: schema } }],
      },
    },
  });
  const objects = configOf(second).makeApiClient(CustomObjectsApi);
  const place = { group, version, namespace, plural };
  await until(
    'the API serves the custom objects',
    async () => (await codeOf(objects.listNamespacedCustomObject(place))) === 200,
  );
  const kite = (length: number) => ({
    apiVersion: `${group}/${version}`,
    kind: 'Kite',
    metadata: { name: 'k' },
    spec: { length },
  });
  t.equal(await codeOf(objects.createNamespacedCustomObject({ ...place, body: kite(0) })), 422);
  t.match(await objects.createNamespacedCustomObject({ ...place, body: kite(2) }), {
    metadata: { generation: 1 },
  });
  const body = { spec: { length: 3 } };
  await objects.patchNamespacedCustomObject({ ...place, name: 'k', body }, patchAs(PatchStrategy.MergePatch));
  t.match(await objects.listNamespacedCustomObject(place), {
    kind: 'KiteList',
    items: [{ kind: 'Kite', apiVersion: `${group}/${version}`, spec: { length: 3 } }],
  });
  await objects.deleteNamespacedCustomObject({ ...place, name: 'k' });
  t.equal(await codeOf(objects.getNamespacedCustomObject({ ...place, name: 'k' })), 404);
  await definitions.deleteCustomResourceDefinition({ name: `${plural}.${group}` });
});

await t.test('only one of many clients at different nodes gets a lease', async (t) => {
  const named = { namespace, name: 'lead' };
  const apis = nodes.map((node) => configOf(node).makeApiClient(CoordinationV1Api));
  const [api] = apis as [CoordinationV1Api];
  await api.createNamespacedLease({
    namespace,
    body: { metadata: { name: 'lead' }, spec: { leaseDurationSeconds: 15 } },
  });
  for (let term = 1; term <= 5; term += 1) {
    const lease = await api.readNamespacedLease(named);
    const options = [0, 1, 2, 3, 4, 5].map((wanted) => {
      const spec = { ...lease.spec, holderIdentity: `${term}-${wanted}`, leaseTransitions: term };
      return codeOf(
        (apis[wanted % 3] as CoordinationV1Api).replaceNamespacedLease({
          ...named,
          body: { ...lease, spec },
        }),
      );
    });
    const codes = await Promise.all(options);
    t.same(codes.toSorted(), [200, 409, 409, 409, 409, 409]);
    const { spec } = await (apis[term % 3] as CoordinationV1Api).readNamespacedLease(named);
    t.equal(spec?.holderIdentity, `${term}-${codes.indexOf(200)}`, 'every node knows the holder');
  }
});
