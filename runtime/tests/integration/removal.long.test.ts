/** Runs agents as processes, and removes nodes. A removed node cannot join again with its old key. */
import { existsSync, rmSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { AuthorityAnswer, TokensAnswer } from '../../admin/protocol.ts';
import { untilLeading, untilWhole } from '../../admin/testing/cluster-waits.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

interface Removal {
  readonly id: string;
  readonly done: boolean;
}

async function remove(through: TestNode, node: string, force = false): Promise<Removal> {
  return (await through.request('node.remove', { node, force })) as Removal;
}

/** Waits until the cluster trusts only one CA, and returns it. */
async function authority(node: TestNode): Promise<string> {
  return until('only one CA is trusted', async () => {
    const answer = (await node.request('ca', { action: 'status' })) as AuthorityAnswer;
    return answer.waitingFor === null ? answer.authority : null;
  });
}

async function startAll(nodes: readonly TestNode[]): Promise<void> {
  for (const node of nodes) node.start();
  await untilWhole(loopbackCluster(nodes));
}

async function find(nodes: readonly TestNode[], isLeader: boolean): Promise<TestNode> {
  const { leader } = await untilLeading(loopbackCluster(nodes));
  return isLeader ? leader : nodes.find((node) => node !== leader)!;
}

/** Whether there are three voters, and only they have the key that decrypts the CA's key. */
async function holdersAreVoters(nodes: readonly TestNode[]): Promise<boolean> {
  const status = await nodes[0]!.status();
  const voters = status.nodes.filter(({ role }) => role === 'voter').map(({ id }) => id);
  const holders: string[] = [];
  for (const node of nodes)
    if (existsSync(path.join(node.dataDirectory, 'pki/sealing.key'))) holders.push((await node.info()).id);
  return voters.length === 3 && voters.sort().join() === holders.sort().join();
}

t.test(
  'the cluster removes a follower and then the leader, and refuses both when they try to join again',
  async (t) => {
    const nodes = await makeNodes(t, { size: 5 });
    await startAll(nodes);
    let left: readonly TestNode[] = nodes;
    const authorities = new Set([await authority(nodes[0]!)]);
    for (const isLeader of [false, true]) {
      const gone = await find(left, isLeader);
      const { id } = await gone.info();
      left = left.filter((node) => node !== gone);
      t.match(await remove(left[0]!, id), { id, done: true });
      const status = await untilHighlyAvailable(left);
      t.notOk(
        status.nodes.some((node) => node.id === id),
        'the status no longer lists the removed node',
      );
      await until(
        'the removed node reports its removal',
        async () => (await gone.status()).self.state === 'removed',
      );
      t.match((await gone.status()).reason, /was removed from the cluster "test".*factory reset/);
      await t.rejects(gone.put('key', 'from outside'), 'the removed node refuses a write');
      await gone.stop('SIGKILL');
      gone.start();
      await until(
        'the removed node still reports its removal after a restart',
        async () => (await gone.status()).self.state === 'removed',
      );
      // Try to join like somebody who has the removed node's disk: with the node's key and the enrolment
      // secret, but without the node's membership files.
      await gone.stop('SIGKILL');
      for (const name of ['member.json', 'log', 'state.db', 'removed.json'])
        rmSync(path.join(gone.dataDirectory, name), { recursive: true, force: true });
      gone.start();
      await until('the cluster refuses the key of the removed node', async () =>
        /was removed from the cluster/.test((await gone.status()).reason ?? ''),
      );
      await gone.stop('SIGKILL');
      authorities.add(await authority(left[0]!));
    }
    t.equal(
      authorities.size,
      3,
      'every removal has created a new CA, so that the key of the old CA is useless',
    );
    await left[0]!.put('key', 'still here');
    t.equal(await left[1]!.get('key'), 'still here');
    await until('exactly the voters have the sealing key', () => holdersAreVoters(left));
  },
);

t.test('a cluster of three nodes removes an offline node, and then its leader', async (t) => {
  const nodes = await makeNodes(t, { size: 3 });
  await startAll(nodes);
  await nodes[0]!.put('key', 'kept');
  const off = await find(nodes, false);
  const { id } = await off.info();
  await off.stop('SIGKILL');
  const left = nodes.filter((node) => node !== off);
  await until('a token is created', () => left[0]!.request('token', { action: 'create' }).catch(() => null));
  t.match(await remove(left[0]!, id), { done: true });
  const { tokens } = (await left[0]!.request('token', { action: 'list' })) as TokensAnswer;
  t.same(tokens, [], 'the removal revokes all tokens');
  await until('one of two nodes is a voter', async () => {
    const { nodes: listed } = await left[0]!.status();
    return listed.length === 2 && listed.filter(({ role }) => role === 'voter').length === 1;
  });
  const leader = await find(left, true);
  const last = left.find((node) => node !== leader)!;
  await until('the other node is a standby that has caught up', async () => {
    const standby = (await last.status()).nodes.find(({ role }) => role === 'standby');
    return standby !== undefined && standby.lag < 10 && standby.appliedIndex > 0;
  });
  t.match(await remove(last, (await leader.info()).id), { done: true });
  await until('the last node leads alone', async () => {
    const status = await last.status();
    return status.nodes.length === 1 && status.leader === (await last.info()).id;
  });
  t.equal(await last.get('key'), 'kept');
  await authority(last);
  await t.rejects(remove(last, (await last.info()).id), /is the only node/);
  off.start();
  await until(
    'the offline node learns of its removal',
    async () => (await off.status()).self.state === 'removed',
  );
});

t.test('a forced removal works immediately, unless the node leads or the quorum would be lost', async (t) => {
  const nodes = await makeNodes(t, { size: 3 });
  await startAll(nodes);
  const leader = await find(nodes, true);
  const [first, second] = nodes.filter((node) => node !== leader) as [TestNode, TestNode];
  const ids = [(await first.info()).id, (await second.info()).id] as const;
  await t.rejects(
    remove(first, (await leader.info()).id, true),
    /leads the cluster, so it can hand over its seat/,
  );
  await second.stop('SIGKILL');
  await until('the leader sees that the killed node is offline', async () =>
    (await leader.status()).nodes.some((node) => node.id === ids[1] && !node.online),
  );
  await t.rejects(remove(leader, ids[0], true), /1 of 3 voters would be online, and 2 are needed/);
  t.match(await remove(leader, ids[1], true), { id: ids[1], done: true });
  t.equal((await leader.status()).nodes.length, 2);
  await t.rejects(remove(leader, 'nobody'), /There is no node "nobody"\. The nodes are: /);
});
