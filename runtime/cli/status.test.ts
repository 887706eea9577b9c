import t from 'tap';
import type { ClusterStatus, NodeStatus } from '../admin/protocol.ts';
import { formatStatus } from './status.ts';

function node(name: string, role: NodeStatus['role'], online: boolean): NodeStatus {
  return {
    id: name,
    name,
    address: `192.0.2.1:7443`,
    role,
    online,
    appliedIndex: 7,
    lag: 0,
    version: '0.1.0',
    failureDomain: null,
    weight: 0,
  };
}

const status: ClusterStatus = {
  clusterName: 'shop',
  clusterId: 'c0ffee',
  highAvailability: true,
  survives: 1,
  reason: null,
  leader: 'a',
  revision: 7,
  nodes: [
    node('a', 'voter', true),
    node('b', 'voter', true),
    node('c', 'voter', false),
    node('d', 'standby', true),
  ],
  self: { id: 'a', name: 'a', state: 'member' },
  warnings: [],
};

t.test('formatStatus shows the availability of the cluster, and which nodes are online', async (t) => {
  const text = formatStatus(status);
  t.match(text, 'high-availability: yes            (survives the loss of 1 node)\n');
  t.match(text, 'leader:    a  192.0.2.1:7443\n');
  t.match(text, 'voters:    a online, b online, c offline\n');
  t.match(text, 'standbys:  d online\n');
  t.match(text, 'spares:    none\n');
});

t.test('formatStatus shows the failure domains and weights that are set', async (t) => {
  const nodes = [
    { ...node('a', 'voter', true), failureDomain: 'rack-1' },
    { ...node('b', 'voter', true), failureDomain: '2', weight: 5 },
    node('c', 'voter', false),
  ];
  t.match(
    formatStatus({ ...status, nodes }),
    'voters:    a online (domain rack-1), b online (domain 2; weight 5), c offline\n',
  );
});

t.test('formatStatus shows the reason and the warnings', async (t) => {
  const text = formatStatus({
    ...status,
    highAvailability: false,
    reason: 'Two of three.',
    warnings: ['Careful.'],
  });
  t.match(text, 'high-availability: no\n');
  t.match(text, 'reason:    Two of three.\n');
  t.match(text, 'warning:   Careful.\n');
});

t.test('formatStatus shows the address at which operators reach the leader', async (t) => {
  const leader = {
    ...node('a', 'voter', true),
    address: '169.254.1.1:7443',
    hosts: ['169.254.1.1', '192.0.2.7'],
  };
  t.match(formatStatus({ ...status, nodes: [leader] }), 'leader:    a  192.0.2.7:7443\n');
});

t.test('formatStatus names the versions of Trivet only while they differ', async (t) => {
  const textOf = (...facts: readonly object[]) =>
    formatStatus({ ...status, nodes: facts.map((one, i) => ({ ...node(`n${i}`, 'voter', true), ...one })) });
  const current = { trivet: '0.6.0', protocol: 2 };
  t.notMatch(textOf(current, { ...current, version: 'of a recipe' }, {}), /versions:/);
  t.match(
    textOf(current, { protocol: 1 }, { protocol: 0 }, {}),
    /^versions: {2}\S+ 0\.6\.0, \S+ 0\.5\.0, \S+ before 0\.5\.0, \S+ unknown$/m,
  );
});
