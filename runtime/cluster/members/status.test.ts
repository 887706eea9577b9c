import t from 'tap';
import type { NodeRole, NodeStatus } from '../../admin/protocol.ts';
import type { NodeId } from '../../raft/types.ts';
import { composeBlankStatus, composeStatus, type StatusObservation } from './status.ts';

function node(name: string, role: NodeRole, online = true): NodeStatus {
  return {
    id: name,
    name,
    address: '192.0.2.1:7443',
    role,
    online,
    appliedIndex: 1,
    lag: 0,
    version: '0.1.0',
    failureDomain: null,
    weight: 0,
  };
}

function observe(nodes: NodeStatus[], leader: string | null = 'a'): StatusObservation {
  return {
    clusterName: 'shop',
    clusterId: 'c',
    self: { id: 'a', name: 'a' },
    leader: leader as NodeId | null,
    revision: 1,
    nodes,
    roles: { voters: 3 },
    mayVote: nodes.length,
    time: null,
    features: [],
    problems: [],
  };
}

t.test('composeStatus reports high availability with three voters online', async (t) => {
  const status = composeStatus(observe([node('a', 'voter'), node('b', 'voter'), node('c', 'voter')]));
  t.match(status, { highAvailability: true, survives: 1, reason: null });
});

t.test('composeStatus names an offline voter, and tells the operator what to do', async (t) => {
  const status = composeStatus(observe([node('a', 'voter'), node('b', 'voter'), node('c', 'voter', false)]));
  t.match(status, { highAvailability: false, survives: 0, reason: /c is offline.*Switch it on again/ });
});

t.test('composeStatus does not count a voter that is online but cannot store', async (t) => {
  const full = { ...node('c', 'voter'), stores: false, isDiskFull: true, problem: 'The disk is full.' };
  t.match(composeStatus(observe([node('a', 'voter'), node('b', 'voter'), full])), {
    highAvailability: false,
    survives: 0,
    reason: /^c cannot store: The disk is full\. No standby can take the seat.*what fills its disk\.$/,
  });
});

t.test('composeStatus explains why two nodes are not highly available', async (t) => {
  const status = composeStatus(observe([node('a', 'voter'), node('b', 'standby')]));
  t.match(status, {
    highAvailability: false,
    reason: /2 of 3 nodes are members: add 1 more\. With two nodes only one votes/,
  });
});

t.test(
  'composeStatus tells the operator what to do if the cluster will not become highly available by itself',
  async (t) => {
    const nodes = [node('a', 'voter'), node('b', 'spare'), node('c', 'spare')];
    t.match(composeStatus({ ...observe(nodes), mayVote: 1 }), {
      reason: /^Only 1 of 3 nodes may vote, and 3 are needed: add 2 that may\./,
    });
    t.match(composeStatus({ ...observe(nodes), roles: { voters: 1 } }), {
      reason: /one voter \(roles\.voters\).*trivet config set roles\.voters 3/,
    });
  },
);

t.test('composeStatus explains a lost quorum', async (t) => {
  const nodes = [node('a', 'voter'), node('b', 'voter', false), node('c', 'voter', false)];
  t.match(composeStatus(observe(nodes, null)), {
    reason: /1 of 3 voters can be reached, 2 are needed.*Switch on: b, c/,
  });
});

t.test('composeStatus does not count voters on a node that has just joined, and knows none', async (t) => {
  t.match(composeStatus(observe([node('a', 'spare')], null)), {
    highAvailability: false,
    reason: /^This node has not heard from the leader yet.*check the power and network/,
  });
});

t.test('composeBlankStatus shows the name and the id of a node, but not its private key', async (t) => {
  const identity = { id: 'a', name: 'n', privateKey: 'secret' };
  t.same(composeBlankStatus('shop', identity, 'Waiting.', []).self, { id: 'a', name: 'n', state: 'blank' });
});
