import t from 'tap';
import { previousVersion } from '../../base/previous-version.ts';
import { version } from '../../base/version.ts';
import { kubernetesFeature } from '../../cluster/kubernetes-version/version-record.ts';
import { knownFeatures, leaderLeases } from '../../cluster/members/features.ts';
import { realClock } from '../../datastore/clock.ts';
import { openEtcdStore } from '../../datastore/etcd/etcd-store.ts';
import type { Store } from '../../datastore/store.ts';
import { etcdctl } from '../../datastore/testing/etcdctl.ts';
import { until } from '../../testing/until.ts';
import { previousCommit, unpackReleasedProgram, untilUpdatable } from './testing/released.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const text = new TextEncoder();
const prefix = 'written/';
const releasedFeatures: readonly string[] = [leaderLeases, kubernetesFeature];

/** Starts one client that writes keys one at a time, and one that watches them. `stop` ends both clients. */
function startClients(store: Store) {
  const acknowledged = new Set<string>();
  const seen: string[] = [];
  const stopWrites = new AbortController();
  const stop = new AbortController();
  const write = async (): Promise<void> => {
    for (let count = 1; !stopWrites.signal.aborted; count += 1) {
      const key = `${prefix}${String(count).padStart(6, '0')}`;
      const put = store.transact({
        success: [{ operation: 'put', key: text.encode(key), value: text.encode('v') }],
      });
      // A write that failed may have been stored nevertheless, so the test does not check it.
      await put.then(
        () => acknowledged.add(key),
        () => {},
      );
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  };
  let next = 1;
  const watch = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      const request = { key: text.encode(prefix), end: text.encode('written0'), startRevision: next };
      const onBatch = ({
        changes,
        revision,
      }: {
        changes: readonly { key: Uint8Array }[];
        revision: number;
      }) => {
        seen.push(...changes.map(({ key }) => Buffer.from(key).toString()));
        next = revision + 1;
      };
      await store.watch(request, { onStarted: () => {}, onBatch }, stop.signal).catch(() => {});
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };
  const writing = write();
  const watching = watch();
  return {
    acknowledged,
    seen,
    stop: async () => {
      stopWrites.abort();
      await writing;
      await until('the watch has sent the last writes', async () =>
        [...acknowledged].slice(-3).every((key) => seen.includes(key)),
      );
      stop.abort();
      await watching;
    },
  };
}

/** Returns each member's checksum of its data, all taken at the same revision. */
async function hashesOf(nodes: readonly TestNode[]): Promise<readonly string[]> {
  const endpointOf = (node: TestNode): string => `unix:${node.etcdSocket}`;
  const first = await until('the first member answers', async () => {
    const result = await etcdctl(endpointOf(nodes[0] as TestNode), ['get', 'x', '-w', 'json']);
    return result.code === 0 && result;
  });
  const { revision } = (JSON.parse(first.stdout) as { header: { revision: number } }).header;
  return Promise.all(
    nodes.map((node) =>
      until('the member has applied the revision', async () => {
        const words = ['endpoint', 'hashkv', '--rev', String(revision), '-w', 'json'];
        const { code, stdout } = await etcdctl(endpointOf(node), words);
        const [answer] = code === 0 ? (JSON.parse(stdout) as { HashKV: { hash: number } }[]) : [];
        return answer === undefined ? null : String(answer.HashKV.hash);
      }),
    ),
  );
}

t.test('members of the previous release can be upgraded and downgraded while clients write', async (t) => {
  const program = unpackReleasedProgram(t, previousCommit, t.testdir());
  if (program === null) return;
  const nodes = await makeNodes(t, { size: 3, api: true, programOf: () => program });
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  await untilUpdatable(nodes);
  const store = openEtcdStore({
    endpoints: nodes.map((node) => `unix:${node.etcdSocket}`),
    dependencies: { clock: realClock, random: Math.random },
  });
  t.teardown(() => store.close());
  const clients = startClients(store);
  const [first, second, third] = nodes as [TestNode, TestNode, TestNode];
  const versionOf = async (node: TestNode): Promise<string> => (await node.info()).version;
  const steps = [
    { node: first, to: undefined, title: 'the first member is upgraded' },
    { node: second, to: undefined, title: 'the second member is upgraded' },
    { node: first, to: program, title: 'the first member is downgraded' },
    { node: first, to: undefined, title: 'the first member is upgraded again' },
    { node: third, to: undefined, title: 'the last member is upgraded' },
  ];
  for (const { node, to, title } of steps) {
    await node.stop('SIGTERM');
    node.runBy(to);
    node.start();
    const expected = to === undefined ? version : previousVersion;
    await until(title, async () => (await versionOf(node)).startsWith(expected));
    await untilHighlyAvailable([node]);
    const hashes = await hashesOf(nodes);
    t.equal(new Set(hashes).size, 1, `${title}: all members have the same data`);
    const { features = [] } = await third.status();
    if (node !== third)
      t.same(
        features.filter((name) => !releasedFeatures.includes(name)),
        [],
        'the cluster uses no feature that a member lacks',
      );
  }
  const added = knownFeatures.filter((name) => !releasedFeatures.includes(name));
  const features = await until('the cluster has enabled the new features', async () => {
    const { features = [] } = await third.status();
    return added.every((name) => features.includes(name)) && features;
  });
  t.strictSame(
    features.toSorted(),
    [...releasedFeatures, ...added].sort(),
    'the update switches nothing else on',
  );
  await until('more than 100 writes are acknowledged', () => clients.acknowledged.size > 100);
  await clients.stop();
  const { items } = await store.range({ key: text.encode(prefix), end: text.encode('written0') });
  const present = new Set(items.map(({ key }) => Buffer.from(key).toString()));
  const lost = [...clients.acknowledged].filter((key) => !present.has(key));
  t.same(lost, [], 'no acknowledged write is lost');
  t.same(clients.seen, [...present].sort(), 'the watch has sent each write once, in order');
});
