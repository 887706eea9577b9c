/**
 * Runs agents as processes, and tests that a cluster survives failures without losing acknowledged writes.
 */
import { createHash } from 'node:crypto';
import t, { type Test } from 'tap';
import { connectAdmin } from '../../admin/client.ts';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { loseLeader } from '../../admin/testing/lose-leader.ts';
import { findNode } from '../../admin/testing/test-cluster.ts';
import { until } from '../../testing/until.ts';
import {
  loopbackCluster,
  makeNodes,
  shareCluster,
  type TestNode,
  untilHighlyAvailable,
} from './testing/test-cluster.ts';

t.setTimeout(600_000);

const useCluster = await shareCluster(t);

async function start(nodes: readonly TestNode[]): Promise<ClusterStatus> {
  for (const node of nodes) node.start();
  // The starting agents share the processors.
  return untilHighlyAvailable(nodes, 20 * nodes.length);
}

interface OpenedBackup {
  readonly id: number;
  readonly header: { revision: number; quorum: boolean; sizeBytes: number; digest: string };
}

/** Reads a complete backup through the administration protocol and compares it with its header. */
async function backUp(t: Test, node: TestNode): Promise<void> {
  const revision = await node.put('before', 'the backup');
  const { id, header } = (await node.request('backup.open')) as OpenedBackup;
  t.match(header, { revision, quorum: true });
  const digest = createHash('sha256');
  let offset = 0;
  while (offset < header.sizeBytes) {
    const { data } = (await node.request('backup.piece', { id, offset })) as { data: string };
    const piece = Buffer.from(data, 'base64');
    if (piece.length === 0) break;
    digest.update(piece);
    offset += piece.length;
  }
  t.equal(offset, header.sizeBytes);
  t.equal(digest.digest('hex'), header.digest);
  await node.request('backup.close', { id });
  await t.rejects(node.request('backup.piece', { id, offset: 0 }), /closed/);
}

t.test('a killed leader is replaced, and no acknowledged write is lost', async (t) => {
  const whole = await useCluster();
  const { nodes, leader } = whole;
  for (let i = 0; i < 20; i += 1) await leader.put(`key-${i}`, `value-${i}`);
  await loseLeader(loopbackCluster(nodes), whole, async ([, survivor], { highAvailability }) => {
    t.equal(highAvailability, false, 'with two of three nodes, the cluster does not survive another loss');
    await survivor.put('after', 'the loss');
    for (let i = 0; i < 20; i += 1) t.equal(await survivor.get(`key-${i}`), `value-${i}`);
  });
  t.equal(await leader.get('after'), 'the loss');
});

t.test('nodes that were all killed at the same time return with every acknowledged write', async (t) => {
  const { nodes } = await useCluster();
  const confirmed: string[] = [];
  let writing = true;
  const writers = nodes.map(async (node, n) => {
    for (let i = 0; writing; i += 1) {
      await node.put(`w${n}-${i}`, String(i)).then(
        () => confirmed.push(`w${n}-${i}`),
        () => {},
      );
    }
  });
  await until('some writes are acknowledged', async () => confirmed.length > 60);
  await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  writing = false;
  await Promise.all(writers);
  await start(nodes);
  const { items } = (await (nodes[2] as TestNode).request('kv.get', { key: 'w', prefix: true })) as {
    items: { key: string }[];
  };
  const found = new Set(items.map((item) => item.key));
  t.same(
    confirmed.filter((key) => !found.has(key)),
    [],
    `all ${confirmed.length} acknowledged writes are there`,
  );
});

t.test('the cluster keeps three voters and two standbys, and replaces lost ones', async (t) => {
  const nodes = await makeNodes(t, { size: 7 });
  const roleCount = (status: ClusterStatus, role: string): number =>
    status.nodes.filter((node) => node.role === role).length;
  await start(nodes);
  const formed = await until('the cluster has three voters, two standbys and two spares', async () => {
    const status = await (nodes[0] as TestNode).status();
    return roleCount(status, 'voter') === 3 &&
      roleCount(status, 'standby') === 2 &&
      roleCount(status, 'spare') === 2
      ? status
      : null;
  });

  const spareId = formed.nodes.find((node) => node.role === 'spare')?.id ?? null;
  const spare = await findNode(loopbackCluster(nodes), spareId);
  await spare.put('from', 'a spare');
  t.equal(await spare.get('from'), 'a spare', 'a spare writes and reads through another node');
  await t.test('a spare fetches a requested backup from the leader', (t) => backUp(t, spare));

  const lostId = formed.nodes.find((node) => node.role === 'voter' && node.id !== formed.leader)?.id ?? null;
  const lost = await findNode(loopbackCluster(nodes), lostId);
  await lost.stop('SIGKILL');
  const repaired = await until('the cluster has three running voters and two standbys again', async () => {
    const status = await spare.status();
    const voters = status.nodes.filter((node) => node.role === 'voter');
    if (status.nodes.some((node) => node.id === lostId && node.online)) return null;
    const isWhole = voters.length === 3 && voters.every((node) => node.online) && status.highAvailability;
    // The lost voter is a standby for a moment.
    const standbys = status.nodes.filter((node) => node.role === 'standby');
    return isWhole && standbys.length === 2 && standbys.every((node) => node.online) ? status : null;
  });
  t.equal(repaired.nodes.find((node) => node.id === lostId)?.role, 'spare');

  lost.start();
  await until('the lost node has returned as a spare', async () => {
    const status = await lost.status();
    return status.nodes.some((node) => node.id === lostId && node.online);
  });
  t.equal(
    await lost.get('from'),
    'a spare',
    'the returned node reads current values through another node, because a spare stores no data',
  );
});

t.test('a node gets a snapshot if the leader’s log no longer has the entries that it needs', async (t) => {
  const datastore = { keepEntries: 20, compactEvery: 40 };
  const nodes = await makeNodes(t, { size: 3, more: { datastore } });
  const before = await start(nodes);
  const away = await findNode(
    loopbackCluster(nodes),
    before.nodes.find((node) => node.id !== before.leader)?.id ?? null,
  );
  await away.stop('SIGTERM');
  const writer = nodes.find((node) => node.running) as TestNode;
  for (let i = 0; i < 200; i += 1) await writer.put(`k${i % 50}`, `v${i}`);
  away.start();
  await until('the node installs a snapshot', async () =>
    /installed a snapshot from the leader/.test(away.output),
  );
  t.equal(await away.get('k49'), 'v199');
  await untilHighlyAvailable(nodes);
  await away.put('after', 'the snapshot');
  t.equal(await writer.get('after'), 'the snapshot');
});

t.test('a watch continues without missing or repeated events when the leader is killed', async (t) => {
  const { nodes, leader } = await useCluster();
  const [watcher, writer] = nodes.filter((node) => node !== leader) as [TestNode, TestNode];
  const first = await writer.put('count/0', '0');
  const client = await connectAdmin(watcher.socket);
  t.teardown(() => client.close());
  const seen: { key: string; revision: number }[] = [];
  client
    .request(
      'kv.watch',
      { key: 'count/', prefix: true, revision: first },
      {
        timeoutMilliseconds: 0,
        onEvent: (event) => seen.push(event as { key: string; revision: number }),
      },
    )
    .catch(() => {});
  for (let i = 1; i <= 30; i += 1) {
    if (i === 15) await leader.stop('SIGKILL');
    await writer.put(`count/${i}`, String(i));
  }
  await until('the watch has sent the last write', async () =>
    seen.some((event) => event.key === 'count/30'),
  );
  t.same(
    seen.map((event) => event.key),
    Array.from({ length: 31 }, (_, i) => `count/${i}`),
  );
});

t.test('a leader transfers its leadership before it stops', async (t) => {
  const { nodes, leader, status: before } = await useCluster();
  const logged = leader.output.length;
  await leader.stop('SIGTERM');
  const other = nodes.find((node) => node.running) as TestNode;
  await until('the leader’s log reports the transfer', async () =>
    /leadership handed over/.test(leader.output.slice(logged)),
  );
  // A follower does not know the new leader until it gets that leader's first message.
  await t.resolves(
    until('a remaining node knows the new leader', async () => {
      const status = await other.status();
      return status.leader !== null && status.leader !== before.leader;
    }),
  );
});
