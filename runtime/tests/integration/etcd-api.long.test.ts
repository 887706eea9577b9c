/**
 * Tests etcd's API on real agents, at a node that is not the leader. The clients are etcdctl and the store's
 * test suite. One more test configures an agent to keep the users' data in an external etcd.
 */
import { setTimeout as pause } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { realClock } from '../../datastore/clock.ts';
import { openEtcdStore } from '../../datastore/etcd/etcd-store.ts';
import { startEtcd } from '../../datastore/testing/etcd-process.ts';
import { testEtcdctl } from '../../datastore/testing/etcdctl-transcript.ts';
import { testStore } from '../../datastore/testing/store-suite.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

async function startFollower(t: Test): Promise<TestNode> {
  const nodes = await makeNodes(t, { size: 3 });
  for (const node of nodes) node.start();
  const { leader } = await untilHighlyAvailable(nodes);
  const infos = await Promise.all(nodes.map((node) => node.info()));
  return nodes[infos.findIndex((info) => info.id !== leader)]!;
}

t.setTimeout(600_000);

t.test("Debian's etcdctl works at a node that is not the leader", { timeout: 180_000 }, async (t) => {
  const node = await startFollower(t as Test);
  await testEtcdctl(t as Test, `unix:${node.etcdSocket}`);
});

t.test(
  'a node that is not the leader passes the store suite through etcd’s API',
  { timeout: 300_000 },
  async (t) => {
    const node = await startFollower(t as Test);
    const store = openEtcdStore({
      endpoints: [`unix:${node.etcdSocket}`],
      dependencies: { clock: realClock, random: Math.random },
    });
    t.teardown(() => store.close());
    await until('the API answers', async () => (await store.status()).leader);
    // The suite allows no other writer, and the leader of a new cluster still stores its own records.
    await until('the leader has stopped writing', async () => {
      const { revision } = await store.status();
      await pause(3_000);
      return (await store.status()).revision === revision;
    });
    testStore(t as Test, store);
  },
);

t.test(
  "an agent stores users' data in an external etcd if its configuration names one",
  { timeout: 120_000 },
  async (t) => {
    const external = await startEtcd(t.testdir(), 1);
    t.teardown(() => external.close());
    const more = { datastore: { etcd: { endpoints: external.endpoints } } };
    const [node] = await makeNodes(t as Test, { size: 1, expect: 1, more });
    if (!node) throw new Error('makeNodes returned no node');
    node.start();
    await until('the node is a member', async () => (await node.status()).self.state === 'member');
    await node.put('greeting', 'hello');
    t.equal(await node.get('greeting'), 'hello');
    const dependencies = { clock: realClock, random: Math.random };
    const direct = openEtcdStore({ endpoints: external.endpoints, dependencies });
    const through = openEtcdStore({ endpoints: [`unix:${node.etcdSocket}`], dependencies });
    t.teardown(() => Promise.all([direct.close(), through.close()]));
    for (const store of [direct, through]) {
      const { items } = await store.range({ key: Buffer.from('greeting') });
      t.equal(Buffer.from(items[0]?.value ?? []).toString(), 'hello');
    }
    await external.close();
    await t.rejects(node.put('greeting', 'again'), /./, 'a write fails without etcd');
    t.ok(node.running, 'the agent continues to run without etcd');
  },
);
