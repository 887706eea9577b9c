import t from 'tap';
import { ApiError } from '../api/status.ts';
import { jsonAnswer } from '../apiserver/http/plain-answers.ts';
import { resources } from '../client/object-ref.ts';
import { fakeLocks } from './testing/fake-locks.ts';
import { namespaceOf, runControllers } from './testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from './testing/virtual-time.ts';

t.test('startControllers creates the default objects of a new cluster', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client, faults } = cluster;
  const { warnings } = runControllers(t, cluster);
  for (const namespace of ['default', 'kube-system', 'kube-public', 'kube-node-lease']) {
    const ref = { namespace, name: 'kube-root-ca.crt' };
    const map = await until(`the ConfigMap with the CA exists in ${namespace}`, () =>
      client.find({ ...resources.configMaps, ...ref }),
    );
    t.match(map, { data: { 'ca.crt': 'CA' } });
    await until(`the default account exists in ${namespace}`, () =>
      client.find({ ...resources.serviceAccounts, namespace, name: 'default' }),
    );
  }
  for (const name of ['admin', 'edit', 'view']) {
    await until(`the role ${name} has rules`, async () => {
      const role = await client.get({ ...resources.clusterRoles, namespace: '', name });
      return Array.isArray(role.rules) && role.rules.length > 5;
    });
  }
  const ref = { namespace: 'default', name: 'kubernetes' };
  t.has(await client.get({ ...resources.services, ...ref }), {
    spec: { clusterIP: '10.96.0.1', ports: [{ port: 443, targetPort: 6443 }] },
  });
  const slice = await until('the EndpointSlice of the API exists', () =>
    client.find({ ...resources.endpointSlices, ...ref }),
  );
  t.has(slice, { endpoints: [{ addresses: ['192.0.2.1'] }, { addresses: ['192.0.2.2'] }] });
  const counts = { priorityClasses: 2, flowSchemas: 11, priorityLevels: 8 } as const;
  for (const [name, count] of Object.entries(counts)) {
    const { items } = await client.list<unknown>({
      ...resources[name as keyof typeof counts],
      namespace: '',
    });
    t.equal(items.length, count, name);
  }
  t.same(warnings, []);
  t.same(faults, []);
});

t.test('startControllers fills a new namespace, and restores deleted or changed objects', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  await until('the namespace default exists', () =>
    client.find({ ...resources.namespaces, namespace: '', name: 'default' }),
  );
  await client.create(resources.namespaces, namespaceOf('later'));
  const account = { ...resources.serviceAccounts, namespace: 'later', name: 'default' };
  const { metadata } = await until('the new namespace has its default account', () => client.find(account));
  await client.remove(account);
  await until('the deleted account is created again', async () => {
    const next = await client.find(account);
    return next !== null && next.metadata.uid !== metadata.uid;
  });
  const map = { ...resources.configMaps, namespace: 'later', name: 'kube-root-ca.crt' };
  await until('the new namespace has the ConfigMap with the CA', () => client.find(map));
  await client.patch(map, { kind: 'merge', body: { data: { 'ca.crt': 'another' } } });
  await until('the changed ConfigMap is restored', async () => {
    const { data } = await client.get(map);
    return (data as { 'ca.crt': string })['ca.crt'] === 'CA';
  });
});

t.test('startControllers runs the controllers on one node at a time', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const lockOf = fakeLocks(cluster.clock);
  const one = runControllers(t, cluster, { identity: 'one', lock: lockOf('one') });
  const two = runControllers(t, cluster, { identity: 'two', lock: lockOf('two') });
  const first = await until('one of the nodes leads', async () =>
    [one, two].find(({ isLeading }) => isLeading()),
  );
  const second = first === one ? two : one;
  t.notOk(second.isLeading());
  await first.stop();
  await until('the other node leads', async () => second.isLeading());
  t.notOk(first.isLeading());
  const lease = await client.get({
    ...resources.leases,
    namespace: 'kube-system',
    name: 'kube-controller-manager',
  });
  t.match(lease, { spec: { holderIdentity: second === one ? 'one' : 'two', leaseTransitions: 1 } });
});

t.test('startControllers ends its last writes before it releases the lease', async (t) => {
  const cluster = await openVirtualCluster(t);
  const order: string[] = [];
  const { promise: permission, resolve: permit } = Promise.withResolvers<void>();
  const handleAs: typeof cluster.server.handleAs = async (user, request) => {
    const isWrite = request.method === 'POST' && request.path.endsWith('/configmaps');
    if (isWrite) {
      order.push('begins');
      await permission;
    }
    const answer = await cluster.server.handleAs(user, request);
    if (isWrite) order.push('ends');
    const isLease = request.method === 'PUT' && request.path.endsWith('/leases/kube-controller-manager');
    const { holderIdentity } = isLease ? JSON.parse(String(await request.readBody())).spec : {};
    if (isLease && !holderIdentity) order.push('released');
    return answer;
  };
  const { stop } = runControllers(t, { clock, server: { ...cluster.server, handleAs } });
  await until('the controllers write', async () => order.includes('begins'));
  const stopped = stop();
  await clock.advance(300);
  permit();
  await stopped;
  t.same(new Set(order.slice(0, -1)), new Set(['begins', 'ends']));
  t.equal(order.at(-1), 'released');
});

t.test('a new leader marks a lost node before it has checked the default objects', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const first = runControllers(t, cluster);
  const last = { ...resources.flowSchemas, namespace: '', name: 'catch-all' };
  await until('the default objects exist', () => client.find(last));
  await until('the controllers work', () =>
    client.find({ ...resources.serviceAccounts, namespace: 'default', name: 'default' }),
  );
  await first.stop();
  await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'lost' } });
  const never = new Promise<never>(() => {});
  const handleAs: typeof cluster.server.handleAs = (user, request) =>
    request.method === 'GET' && request.path.includes('/clusterroles/')
      ? never
      : cluster.server.handleAs(user, request);
  const members = () => [{ id: 'x', name: 'lost', isOnline: false }];
  const { stop } = runControllers(t, { clock, server: { ...cluster.server, handleAs } }, { members });
  await until('the lost node is marked', async () => {
    const { status } = await client.get({ ...resources.nodes, namespace: '', name: 'lost' });
    return JSON.stringify(status ?? {}).includes('NodeStatus');
  });
  await t.resolves(Promise.all([stop(), clock.advance(30_000)]), 'it stops although a request hangs');
});

t.test('startControllers runs the controllers although a webhook refuses a default object', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const account = { ...resources.serviceAccounts, namespace: 'default', name: 'default' };
  const earlier = runControllers(t, cluster);
  await until('the defaults exist', () => client.find(account));
  await earlier.stop();
  await client.remove(account);
  await client.remove({ ...resources.clusterRoles, namespace: '', name: 'system:trivet:site-viewer' });
  const handleAs: typeof cluster.server.handleAs = async (user, request) =>
    request.method === 'POST' && request.path.endsWith('/clusterroles')
      ? jsonAnswer(403, new ApiError('Forbidden', 'the webhook says no').toStatus())
      : await cluster.server.handleAs(user, request);
  const { warnings } = runControllers(t, { ...cluster, server: { ...cluster.server, handleAs } });
  t.ok(await until('a controller works', () => client.find(account), 120));
  await until('the log has the reason', async () => warnings.join().includes('the webhook says no'));
});

t.test(
  'startControllers prepares a new cluster for its first pod, and does the rest afterwards',
  async (t) => {
    const cluster = await openVirtualCluster(t);
    const { client } = cluster;
    const [mayStand, pods] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const controllers = runControllers(t, cluster, {
      mayStand: mayStand.promise,
      podsStarted: pods.promise,
    });
    const countSchemas = async () =>
      (await client.list<unknown>({ ...resources.flowSchemas, namespace: '' })).items.length;
    const pass = (seconds: number) => {
      const end = clock.now() + seconds * 1_000;
      return until('the time has passed', async () => clock.now() >= end);
    };
    await pass(3);
    t.notOk(controllers.isLeading());
    mayStand.resolve();
    for (const [of, name] of [
      [resources.serviceAccounts, 'default'],
      [resources.configMaps, 'kube-root-ca.crt'],
      [resources.services, 'kubernetes'],
    ] as const)
      await until(`${name} exists`, () => client.find<unknown>({ ...of, namespace: 'default', name }));
    await pass(3);
    t.equal(await countSchemas(), 0);
    pods.resolve();
    await until('the flow schemas exist', async () => (await countSchemas()) === 11);
  },
);
