import t from 'tap';
import { empty } from '../../testing/empty.ts';
import type { ApiObject } from '../api/objects/object-bytes.ts';
import { listerOf } from '../client/machinery/object-index.ts';
import { chooseNode } from './choose-node.ts';
import { clusterState } from './cluster/cluster-state.ts';
import { podFacts } from './cluster/pod-facts.ts';
import { readProfile } from './profiles/read-profiles.ts';
import { type Cluster, choose, pod } from './testing/choose.ts';
import { testNode as node } from './testing/objects.ts';

const zone = (name: string) => ({ 'topology.kubernetes.io/zone': name });
const taint = (effect: string) => ({ taints: [{ key: 'k', value: 'v', effect }] });
const requests = (cpu: string) => ({ resources: { requests: { cpu } } });
const nodeAffinity = (matchExpressions: readonly object[]) => ({
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
    },
  },
});
const namedNode = (name: string) => ({
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }],
      },
    },
  },
});
const none = (reasons: string, count = 1) => `0/${count} nodes are available: ${reasons}.`;

t.test('chooseNode refuses nodes on which a pod does not fit, and says why', async (t) => {
  const isOther = "1 node(s) didn't match Pod's node affinity/selector";
  for (const [name, spec, target, expected] of [
    ['nothing is wrong', {}, node('n'), 'n'],
    [
      'the node is cordoned',
      {},
      node('n', { spec: { unschedulable: true } }),
      '1 node(s) were unschedulable',
    ],
    [
      'the pod tolerates cordoned nodes',
      { tolerations: [{ key: 'node.kubernetes.io/unschedulable', operator: 'Exists' }] },
      node('n', { spec: { unschedulable: true } }),
      'n',
    ],
    ['a taint', {}, node('n', { spec: taint('NoSchedule') }), '1 node(s) had untolerated taint {k: v}'],
    ['a soft taint', {}, node('n', { spec: taint('PreferNoSchedule') }), 'n'],
    [
      'a tolerated taint',
      { tolerations: [{ key: 'k', value: 'v' }] },
      node('n', { spec: taint('NoExecute') }),
      'n',
    ],
    [
      'the toleration has another value',
      { tolerations: [{ key: 'k', value: 'w' }] },
      node('n', { spec: taint('NoExecute') }),
      '1 node(s) had untolerated taint {k: v}',
    ],
    [
      'the node is not ready',
      {},
      node('n', { status: { conditions: [{ type: 'Ready', status: 'False' }] } }),
      '1 node(s) had untolerated taint {node.kubernetes.io/not-ready: }',
    ],
    [
      'the node is silent',
      {},
      node('n', { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }),
      '1 node(s) had untolerated taint {node.kubernetes.io/unreachable: }',
    ],
    ['the selector fits', { nodeSelector: { a: 'b' } }, node('n', { labels: { a: 'b' } }), 'n'],
    ['the selector does not fit', { nodeSelector: { a: 'b' } }, node('n', { labels: { a: 'c' } }), isOther],
    [
      'the affinity fits',
      nodeAffinity([{ key: 'a', operator: 'Gt', values: ['5'] }]),
      node('n', { labels: { a: '6' } }),
      'n',
    ],
    [
      'the affinity does not fit',
      nodeAffinity([{ key: 'a', operator: 'NotIn', values: ['6'] }]),
      node('n', { labels: { a: '6' } }),
      isOther,
    ],
    ['an empty term', nodeAffinity([]), node('n'), isOther],
    ['the affinity names the node', namedNode('n'), node('n'), 'n'],
    ['the affinity names another node', namedNode('m'), node('n', { spec: taint('NoSchedule') }), isOther],
  ] as const) {
    const wanted = expected === 'n' ? 'n' : none(expected);
    t.equal(choose(pod('a', { spec }), { nodes: [target] }), wanted, name);
  }
  t.equal(choose(pod('a'), { nodes: [] }), 'no nodes available to schedule pods');
});

t.test('chooseNode adds up the requests of containers as kube-scheduler does', async (t) => {
  const container = (cpu: string, more: object = {}) => ({
    name: 'c',
    image: 'i',
    ...requests(cpu),
    ...more,
  });
  const sidecar = (cpu: string) => container(cpu, { restartPolicy: 'Always' });
  for (const [name, spec, cpu, fits] of [
    ['containers are added', { containers: [container('1'), container('500m')] }, '1500m', true],
    ['containers are too large', { containers: [container('1'), container('501m')] }, '1500m', false],
    ['init containers run alone', { initContainers: [container('1'), container('1')] }, '1', true],
    ['the largest init container counts', { initContainers: [container('2')] }, '1999m', false],
    [
      'sidecars run with the containers',
      { initContainers: [sidecar('1')], containers: [container('1')] },
      '1999m',
      false,
    ],
    [
      'a sidecar runs with later init containers',
      { initContainers: [sidecar('1'), container('1')] },
      '1999m',
      false,
    ],
    [
      'a sidecar does not run with earlier init containers',
      { initContainers: [container('1'), sidecar('1')] },
      '1',
      true,
    ],
    ['overhead is added', { containers: [container('1')], overhead: { cpu: '100m' } }, '1050m', false],
    ['parts of a thousandth are rounded up', { containers: [container('1000100u')] }, '1', false],
  ] as const) {
    const spec0 = { containers: [{ name: 'c', image: 'i' }], ...spec };
    const chosen = choose(pod('a', { spec: spec0 }), { nodes: [node('n', { allocatable: { cpu } })] });
    t.equal(chosen, fits ? 'n' : none('1 Insufficient cpu'), name);
  }
});

t.test('chooseNode names every resource that a node lacks', async (t) => {
  const small = node('n', { allocatable: { cpu: '1', memory: '1Gi', pods: '1', 'example.com/gpu': '2' } });
  const running = { n: [pod('b', { requests: { 'example.com/gpu': '1' } })] };
  const large = { cpu: '2', memory: '1025Mi', 'ephemeral-storage': '1', 'example.com/gpu': '2' };
  t.equal(
    choose(pod('a', { requests: large }), {
      nodes: [small, node('m', { spec: { unschedulable: true } })],
      running,
    }),
    none(
      '1 Insufficient cpu, 1 Insufficient ephemeral-storage, 1 Insufficient example.com/gpu, ' +
        '1 Insufficient memory, 1 Too many pods, 1 node(s) were unschedulable',
      2,
    ),
  );
  t.equal(
    choose(pod('a', { requests: { cpu: '0' } }), { nodes: [node('n', { allocatable: { cpu: '0' } })] }),
    'n',
  );
});

t.test('chooseNode lets only one pod of a node use a host port', async (t) => {
  const ports = (hostPort: number, more: object = {}) =>
    pod(`p-${hostPort}`, {
      spec: { containers: [{ name: 'c', image: 'i', ports: [{ containerPort: 80, hostPort, ...more }] }] },
    });
  const taken = none("1 node(s) didn't have free ports for the requested pod ports");
  const running = { n: [{ ...ports(80, { hostIP: '10.0.0.1' }), metadata: { uid: 'b', namespace: 'd' } }] };
  for (const [added, expected] of [
    [ports(80), taken],
    [ports(81), 'n'],
    [ports(80, { protocol: 'UDP' }), 'n'],
    [ports(80, { hostIP: '10.0.0.2' }), 'n'],
    [ports(80, { hostIP: '10.0.0.1' }), taken],
  ] as const)
    t.equal(choose(added, { nodes: [node('n')], running }), expected);
});

const zones = [
  node('a1', { labels: zone('a') }),
  node('a2', { labels: zone('a') }),
  node('b1', { labels: zone('b') }),
];

t.test('chooseNode applies affinity and anti-affinity between pods', async (t) => {
  const term = (app: string, more: object = {}) => ({
    labelSelector: { matchLabels: { app } },
    topologyKey: 'topology.kubernetes.io/zone',
    ...more,
  });
  const near = (...terms: readonly object[]) => ({
    affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
  });
  const apart = (...terms: readonly object[]) => ({
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
  });
  const labels = { app: 'db' };
  const onB = { b1: [pod('db', { labels })] };
  const inOther = { b1: [pod('db', { labels, metadata: { namespace: 'e' } })] };
  const lonely = none("3 node(s) didn't match pod affinity rules", 3);
  for (const [name, added, running, expected] of [
    ['near another pod', pod('a', { spec: near(term('db')) }), onB, 'b1'],
    ['the other pod is missing', pod('a', { spec: near(term('db')) }), {}, lonely],
    ['the other pod is in another namespace', pod('a', { spec: near(term('db')) }), inOther, lonely],
    [
      'the term names the namespace',
      pod('a', { spec: near(term('db', { namespaces: ['e'] })) }),
      inOther,
      'b1',
    ],
    [
      'the term selects the namespace',
      pod('a', { spec: near(term('db', { namespaceSelector: { matchLabels: { team: 'e' } } })) }),
      inOther,
      'b1',
    ],
    ['the first pod of a group', pod('a', { spec: near(term('web')) }), onB, 'a1'],
    ['apart from another pod', pod('a', { spec: apart(term('db')) }), { a1: onB.b1 }, 'b1'],
    [
      'apart from pods everywhere',
      pod('a', { spec: apart(term('db')) }),
      { a1: onB.b1, b1: [pod('db2', { labels })] },
      none("3 node(s) didn't match pod anti-affinity rules", 3),
    ],
    ['a running pod wants to be alone', pod('a'), { a1: [pod('x', { spec: apart(term('web')) })] }, 'b1'],
    [
      'running pods everywhere want to be alone',
      pod('a'),
      { a1: [pod('x', { spec: apart(term('web')) })], b1: [pod('y', { spec: apart(term('web')) })] },
      none("3 node(s) didn't satisfy existing pods anti-affinity rules", 3),
    ],
  ] as const)
    t.equal(choose(added, { nodes: zones, running }), expected, name);
});

t.test('chooseNode applies topology spread constraints', async (t) => {
  const spread = (more: object = {}) => ({
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'topology.kubernetes.io/zone',
        whenUnsatisfiable: 'DoNotSchedule',
        labelSelector: { matchLabels: { app: 'web' } },
        ...more,
      },
    ],
  });
  const uneven = "2 node(s) didn't match pod topology spread constraints";
  const running = { a1: [pod('x')] };
  const noRoom = [
    zones[0],
    zones[1],
    node('b1', { labels: zone('b'), allocatable: { pods: '0' } }),
  ] as ApiObject[];
  for (const [name, spec, nodes, expected] of [
    ['the emptier zone', spread(), zones, 'b1'],
    ['the emptier zone is full', spread(), noRoom, none(`1 Too many pods, ${uneven}`, 3)],
    ['a larger skew', spread({ maxSkew: 2 }), noRoom, 'a2'],
    ['only a preference', spread({ whenUnsatisfiable: 'ScheduleAnyway' }), zones, 'b1'],
    ['a preference that cannot be met', spread({ whenUnsatisfiable: 'ScheduleAnyway' }), noRoom, 'a2'],
    [
      'the selector does not cover the pod itself',
      spread({ labelSelector: { matchLabels: { app: 'db' } } }),
      noRoom,
      'a2',
    ],
    ['too few zones', spread({ minDomains: 3, maxSkew: 1 }), noRoom, none(`1 Too many pods, ${uneven}`, 3)],
    [
      'the node has no zone',
      spread(),
      [node('n')],
      none("1 node(s) didn't match pod topology spread constraints (missing required label)"),
    ],
  ] as const)
    t.equal(choose(pod('a', { spec }), { nodes, running }), expected, name);
});

t.test('chooseNode prefers nodes by affinity, taints, free resources, spreading and images', async (t) => {
  const preferred = { weight: 1, preference: { matchExpressions: [{ key: 'a', operator: 'Exists' }] } };
  const likesA = {
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [preferred] } },
  };
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'r', uid: 'r', controller: true },
  ];
  const replica = (name: string) => pod(name, { metadata: { ownerReferences } });
  const big = (name: string, cpu: string) => pod(name, { labels: {}, requests: { cpu, memory: '2Gi' } });
  const images = { images: [{ names: ['example.com/web:latest'], sizeBytes: 900_000_000 }] };
  const service = {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { name: 'web', namespace: 'd' },
    spec: { selector: { app: 'web' } },
  };
  const two = [node('n1'), node('n2')];
  const cases: readonly (readonly [string, ApiObject, Cluster, string])[] = [
    [
      'a node that the affinity prefers',
      pod('a', { spec: likesA }),
      { nodes: [node('n1'), node('n2', { labels: { a: '' } })] },
      'n2',
    ],
    [
      'a node without a PreferNoSchedule taint',
      pod('a'),
      { nodes: [node('n1', { spec: taint('PreferNoSchedule') }), node('n2')] },
      'n2',
    ],
    ['the node with more free resources', pod('a'), { nodes: two, running: { n1: [big('b', '2')] } }, 'n2'],
    [
      'a node without another replica, even if the node has more load',
      replica('a'),
      { nodes: two, running: { n1: [replica('b')], n2: [big('c', '3800m')] } },
      'n2',
    ],
    [
      'a node without another pod of the Service',
      pod('a'),
      { nodes: two, running: { n1: [pod('b')], n2: [big('c', '3')] }, services: [service] },
      'n2',
    ],
    [
      'a node in a zone without another replica',
      replica('a'),
      { nodes: zones, running: { a1: [replica('b')] } },
      'b1',
    ],
    [
      'a node that has the image already',
      pod('a', { spec: { containers: [{ name: 'c', image: 'example.com/web' }] } }),
      { nodes: [node('n1'), node('n2', { status: images })] },
      'n2',
    ],
  ];
  for (const [name, added, cluster, expected] of cases) t.equal(choose(added, cluster), expected, name);
  t.same(
    [0, 0.5, 0.99].map((random) => choose(pod('a'), { nodes: two }, random)),
    ['n1', 'n2', 'n2'],
  );
});

t.test('clusterState forgets the pods that are removed', async (t) => {
  const lister = listerOf<never>([]);
  const state = clusterState({
    services: lister,
    namespaces: lister,
    claims: lister,
    volumes: lister,
    classes: lister,
    csiNodes: lister,
  });
  const facts = podFacts(
    pod('a', {
      spec: {
        containers: [{ name: 'c', image: 'i', ...requests('4'), ports: [{ containerPort: 1, hostPort: 1 }] }],
      },
    }),
  );
  t.equal(state.putPod(facts, 'n'), true);
  t.equal(state.putPod(facts, 'n'), false);
  t.same(state.snapshot.nodes, [], 'the node has no object yet');
  t.equal(state.putNode(node('n')), true);
  t.equal(state.putNode(node('n')), false);
  t.match(
    chooseNode(facts, state.snapshot, readProfile({}), () => 0),
    { kind: 'none' },
  );
  t.equal(state.removePod('a'), true);
  t.equal(state.removePod('a'), false);
  t.same(
    chooseNode(facts, state.snapshot, readProfile({}), () => 0),
    { kind: 'node', name: 'n' },
  );
  t.match(state.snapshot.nodes, [{ podCount: 0, hostPorts: empty }]);
  t.same([...state.snapshot.groupsIn('d')], []);
  state.removeNode('n');
  t.same(state.snapshot.nodes, []);
});
