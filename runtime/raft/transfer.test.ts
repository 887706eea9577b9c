import t from 'tap';
import { ELECTION_TICKS, Network } from './testing/network.ts';
import type { NodeId } from './types.ts';

const b = 'b' as NodeId;

function ledByA(): Network {
  const network = new Network('abc', { learners: 'l' });
  network.elect('a');
  network.run(3);
  return network;
}

t.test(
  'Raft transfers leadership at once, although all nodes know that the leader is alive (3.10)',
  async (t) => {
    const network = ledByA();
    t.equal(network.raft('a').transferLeadership(b).kind, 'accepted');
    network.settle();
    t.match(network.raft('b').status(), { role: 'leader', term: 2 });
    t.has(network.raft('a').status(), { role: 'follower', leader: 'b' });
  },
);

t.test('Raft first sends the missing entries to the new leader (3.10)', async (t) => {
  const network = ledByA();
  network.isolate('b');
  network.propose('a', 'x');
  network.settle();
  t.equal(network.raft('a').transferLeadership(b).kind, 'accepted');
  network.settle();
  t.equal(network.role('a'), 'leader');
  network.heal();
  network.run(5);
  t.equal(network.leader(), b);
  t.same(network.node('b').commands, ['x']);
});

t.test(
  'Raft refuses proposals, configuration changes and other transfers until the current transfer times out (3.10)',
  async (t) => {
    const network = ledByA();
    network.isolate('b');
    network.propose('a', 'x');
    network.raft('a').transferLeadership(b);
    t.equal(network.raft('a').status().transferTarget, b);
    t.equal(network.propose('a', 'y').kind, 'busy');
    t.equal(network.change('a', 'ab').kind, 'busy');
    t.equal(network.raft('a').transferLeadership('c' as NodeId).kind, 'busy');
    network.run(ELECTION_TICKS);
    t.equal(network.raft('a').status().transferTarget, null);
    t.equal(network.propose('a', 'y').kind, 'accepted');
  },
);

t.test(
  'Raft transfers leadership only from the leader to a voter, which may be the leader itself (3.10)',
  async (t) => {
    const network = ledByA();
    t.match(network.raft('a').transferLeadership('l' as NodeId), { kind: 'busy', reason: /not a voter/ });
    t.has(network.raft('b').transferLeadership(b), { kind: 'notLeader', leader: 'a' });
    t.equal(network.raft('a').transferLeadership('a' as NodeId).kind, 'accepted');
    t.equal(network.raft('a').status().transferTarget, null);
  },
);

t.test('Raft ignores a request to stand for election unless it comes from the leader (3.10)', async (t) => {
  const network = ledByA();
  const { term } = network.raft('b').status();
  network.raft('b').step({ type: 'timeoutNow', from: 'c' as NodeId, to: b, term });
  t.match(network.raft('b').status(), { role: 'follower', term });
});
