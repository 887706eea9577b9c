import t from 'tap';
import { Network } from './testing/network.ts';

/** A cluster led by `a`, in which `b` has confirmed the last entry first, and no follower rests. */
function paced(names: string, learners = ''): Network {
  const network = new Network(names, { learners });
  network.releasesHeldMessages = false;
  network.elect('a');
  write(network, 1);
  endRests(network);
  endRests(network);
  return network;
}

function write(network: Network, count: number): void {
  for (let left = count; left > 0; left--) {
    network.propose('a', 'x');
    network.settle();
  }
}

function endRests(network: Network): void {
  network.raft('a').endRests();
  network.settle();
}

/** The number of the leader's entries that each follower lacks. */
function lags(network: Network): number[] {
  const [leader = 0, ...others] = [...network.nodes.values()].map(({ raft }) => raft.status().lastIndex);
  return others.map((lastIndex) => leader - lastIndex);
}

function uncommitted(network: Network): number {
  const { lastIndex, commit } = network.raft('a').status();
  return lastIndex - commit;
}

t.test(
  'the first write goes to all followers, and later writes go only to a quorum until `endRests` is called',
  async (t) => {
    const network = paced('abcde', 'f');
    write(network, 1);
    t.same(lags(network), [0, 0, 0, 0, 0]);
    write(network, 9);
    t.same(lags(network), [0, 0, 9, 9, 9]);
    t.equal(uncommitted(network), 0);
    const batches: number[] = [];
    network.passes = (message) => {
      if (message.type === 'appendRequest') batches.push(message.entries.length);
      return true;
    };
    t.ok(network.raft('a').hasRests);
    endRests(network);
    t.same(lags(network), [0, 0, 0, 0, 0]);
    t.same(batches, [9, 9, 9]);
    endRests(network);
    t.notOk(network.raft('a').hasRests, 'an idle leader needs no timer');
  },
);

t.test('if the fastest follower fails, only the next commit waits for a resting follower', async (t) => {
  const network = paced('abc');
  write(network, 2);
  network.isolate('b');
  write(network, 1);
  t.equal(uncommitted(network), 1);
  endRests(network);
  t.equal(uncommitted(network), 0);
  write(network, 3);
  t.equal(uncommitted(network), 0);
});

t.test(
  'a follower that forwards a read gets its entries and the commit index at once, and stops resting',
  async (t) => {
    const network = paced('abc');
    write(network, 5);
    network.read('c', 'r');
    network.settle();
    t.equal(network.raft('c').status().commit, network.reads.get('r')?.index);
    write(network, 5);
    t.same(lags(network), [4, 0], 'now the other follower rests');
  },
);

t.test('no follower rests if every follower forwards writes', async (t) => {
  const network = paced('abc');
  for (const id of 'bc') network.raft('a').hurry(network.node(id).id);
  write(network, 5);
  t.same(lags(network), [0, 0]);
  network.run(2);
  write(network, 5);
  t.same(lags(network), [0, 4]);
});

t.test('only the follower that has forwarded a write learns of its commit at once', async (t) => {
  const network = paced('abc');
  const commitOf = (name: string) => network.raft(name).status().commit;
  network.propose('a', 'x');
  network.raft('a').hurry(network.node('c').id);
  network.settle();
  t.same([commitOf('b') < commitOf('a'), commitOf('c')], [true, commitOf('a')]);
  write(network, 1);
  t.equal(commitOf('c'), commitOf('a') - 1, 'the commit of a later write waits for the next entries');
});

t.test('a leadership transfer does not wait for the end of a rest', async (t) => {
  const network = paced('abc');
  write(network, 5);
  network.raft('a').transferLeadership(network.node('c').id);
  network.settle();
  t.equal(network.leader(), 'c');
});
