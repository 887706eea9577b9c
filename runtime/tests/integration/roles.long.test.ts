/**
 * Runs agents as processes, and tests which of them are voters. Another node must soon replace a voter that
 * is killed or stopped.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { ClusterStatus, NodeRole, NodeStatus } from '../../admin/protocol.ts';
import { findNode } from '../../admin/testing/test-cluster.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

function withRole(status: ClusterStatus, role: NodeRole): NodeStatus[] {
  return status.nodes.filter((node) => node.role === role);
}

/** Starts the nodes. Waits until there are three voters, and the given number of standbys have caught up. */
async function start(nodes: readonly TestNode[], standbys: number): Promise<ClusterStatus> {
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  return until('the standbys have caught up', async () => {
    const status = await (nodes[0] as TestNode).status();
    const ready = withRole(status, 'standby').filter((node) => node.online && node.lag < 10);
    return ready.length === standbys && withRole(status, 'voter').length === 3 ? status : null;
  });
}

/** Waits until three voters other than `lostId` are online. */
async function untilReplaced(witness: TestNode, lostId: string): Promise<void> {
  await until('another node has replaced the voter', async () => {
    const voters = withRole(await witness.status(), 'voter');
    return voters.length === 3 && voters.every((node) => node.online && node.id !== lostId);
  });
}

t.test('only voters have the key that decrypts the CA’s key', async (t) => {
  // The weights and the order of the starts leave the leader no choice. Otherwise it may give the key to one
  // node and then choose another, and the first would keep the key for ten minutes.
  const cluster = { name: 'test', secret: 'a secret for tests, long enough', expect: 3 };
  const weights = [1, 2, 3, 4, 0];
  const nodes = await makeNodes(t, {
    size: weights.length,
    more: { datastore: {} },
    moreOf: (i) => ({ cluster: { ...cluster, weight: weights[i] } }),
  });
  const [first, heavy, light] = [nodes.slice(0, 3), nodes[3] as TestNode, nodes[4] as TestNode];
  const holds = (node: TestNode): boolean => existsSync(path.join(node.dataDirectory, 'pki/sealing.key'));
  const untilRole = async (role: NodeRole, weight: number): Promise<ClusterStatus> =>
    until(`the node with weight ${weight} is a ${role}`, async () => {
      const status = await (first[0] as TestNode).status();
      const isThere = withRole(status, role).some((node) => node.weight === weight && node.appliedIndex > 0);
      return isThere && withRole(status, 'voter').length === 3 ? status : null;
    });

  await start(first, 0);
  // Every voter must have the key, so that the CA survives the loss of two voters with their disks.
  t.same(first.map(holds), [true, true, true], 'the voters have the key');

  heavy.start();
  await untilRole('standby', 4);
  t.notOk(holds(heavy), 'a standby does not get the key');

  light.start();
  const status = await untilRole('voter', 0);
  t.ok(holds(light), 'a new voter has the key');
  const replaced = status.nodes.find((node) => node.role !== 'voter' && node.weight !== 4);
  const formerVoter = await findNode(loopbackCluster(first), replaced?.id ?? '');
  await until('the former voter has deleted the key', async () => !holds(formerVoter));
  t.equal(nodes.filter(holds).length, 3, 'no other node has the key');
});

t.test('a standby replaces a killed voter, even if that voter was the leader', async (t) => {
  const nodes = await makeNodes(t, { size: 5, more: { datastore: {} } });
  const before = await start(nodes, 2);
  for (const isLeader of [false, true]) {
    const status = isLeader ? await (nodes.find((node) => node.running) as TestNode).status() : before;
    const lost = withRole(status, 'voter').find((node) => (node.id === status.leader) === isLeader);
    const node = await findNode(loopbackCluster(nodes), lost?.id ?? '');
    await node.stop('SIGKILL');
    const witness = nodes.find((each) => each.running) as TestNode;
    await t.resolves(
      untilReplaced(witness, lost?.id ?? ''),
      `${isLeader ? 'the leader' : 'a voter'} is replaced`,
    );
  }
});

t.test('a voter is replaced before it stops, even if it is the leader', async (t) => {
  const nodes = await makeNodes(t, { size: 5, more: { datastore: {} } });
  await start(nodes, 2);
  for (const isLeader of [false, true]) {
    const status = await (nodes.find((node) => node.running) as TestNode).status();
    const going = withRole(status, 'voter').find((node) => (node.id === status.leader) === isLeader);
    const node = await findNode(loopbackCluster(nodes), going?.id ?? '');
    const startedAt = performance.now();
    await node.stop('SIGTERM');
    const took = Math.round(performance.now() - startedAt);
    const after = await (nodes.find((each) => each.running) as TestNode).status();
    const voters = withRole(after, 'voter');
    t.same(
      [voters.length, after.highAvailability],
      [3, true],
      `the cluster has three voters and is highly available when the node has stopped (${took} ms)`,
    );
    t.notOk(
      voters.some((voter) => voter.id === going?.id),
      'the stopped node is no longer a voter',
    );
    t.ok(after.leader !== null && after.leader !== going?.id, 'there is a leader');
  }
});

t.test('the only voter of two nodes hands the cluster over to the standby before it stops', async (t) => {
  const nodes = (await makeNodes(t, { size: 2, expect: 2 })) as [TestNode, TestNode];
  for (const node of nodes) node.start();
  const before = await until('one node is a voter and one a standby', async () => {
    const status = await nodes[0].status();
    return withRole(status, 'standby').some((node) => node.online && node.appliedIndex > 0) ? status : null;
  });
  t.match(before.reason, /With two nodes only one votes/);
  const voter = await findNode(loopbackCluster(nodes), before.leader ?? '');
  const other = nodes.find((node) => node !== voter) as TestNode;
  await voter.put('key', 'before');
  await voter.stop('SIGTERM');
  await other.put('key', 'after');
  t.equal(await other.get('key'), 'after', 'the other node writes and reads alone');
  voter.start();
  await until('the first node has returned as a standby', async () => {
    const [standby] = withRole(await other.status(), 'standby');
    return standby?.online === true && (await voter.get('key')) === 'after';
  });
});

t.test('voters are spread over failure domains, and the status shows domains and weights', async (t) => {
  const cluster = { name: 'test', secret: 'a secret for tests, long enough', expect: 3 };
  const nodes = await makeNodes(t, {
    size: 4,
    moreOf: (i) => ({ cluster: { ...cluster, failureDomain: i === 3 ? 'west' : 1, weight: i } }),
  });
  for (const node of nodes.slice(0, 3)) node.start();
  await untilHighlyAvailable(nodes);
  (nodes[3] as TestNode).start();
  const status = await until('a node of the other domain is a voter', async () => {
    const now = await (nodes[0] as TestNode).status();
    const voters = withRole(now, 'voter');
    return voters.length === 3 && voters.some((node) => node.failureDomain === 'west') ? now : null;
  });
  t.same(status.nodes.map((node) => `${node.failureDomain} ${node.weight}`).sort(), [
    '1 0',
    '1 1',
    '1 2',
    'west 3',
  ]);
});
