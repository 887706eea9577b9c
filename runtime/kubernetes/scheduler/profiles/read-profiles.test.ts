import t from 'tap';
import type { PluginArguments, ProfileSettings } from '../../../config/scheduler-schema.ts';
import { choose, pod } from '../testing/choose.ts';
import { testNode as node } from '../testing/objects.ts';
import { readProfiles } from './read-profiles.ts';

type Configured = NonNullable<ProfileSettings['pluginConfig']>[number]['name'];

const withArguments = (name: Configured, args: PluginArguments): ProfileSettings => ({
  pluginConfig: [{ name, args }],
});
const using = (name: string, cpu: number) => [pod(name, { requests: { cpu: `${cpu}`, memory: `${cpu}Gi` } })];
const loaded = {
  nodes: [node('half'), node('empty'), node('busy')],
  running: { half: using('a', 2), busy: using('b', 3) },
};

t.test('readProfiles always has the default profile, and passes on the percentage', async (t) => {
  const profiles = [{ schedulerName: 'mine', percentageOfNodesToScore: 7 }];
  t.match(
    [...readProfiles({ percentageOfNodesToScore: 30, profiles }).values()],
    [
      { name: 'default-scheduler', percentageOfNodesToScore: 30 },
      { name: 'mine', percentageOfNodesToScore: 7 },
    ],
  );
});

t.test('a profile disables plugins, and an extension point overrides multiPoint', async (t) => {
  const nodes = [node('n', { spec: { taints: [{ key: 'k', effect: 'NoSchedule' }] } })];
  const chosen = (plugins: ProfileSettings['plugins']) => choose(pod('p'), { nodes, profile: { plugins } });
  const taints = [{ name: 'TaintToleration' as const }];
  t.equal(chosen({ filter: { disabled: taints } }), 'n');
  t.equal(chosen({ multiPoint: { disabled: [{ name: '*' }] } }), 'n');
  t.match(chosen({ score: { disabled: taints } }), /untolerated taint/);
  t.match(chosen({ multiPoint: { disabled: taints }, filter: { enabled: taints } }), /untolerated taint/);
});

t.test('a profile changes the weights of scores', async (t) => {
  const avoided = node('empty', { spec: { taints: [{ key: 'k', effect: 'PreferNoSchedule' }] } });
  const cluster = { nodes: [avoided, node('busy')], running: { busy: using('b', 3) } };
  t.equal(choose(pod('p'), cluster), 'busy');
  const plugins = { score: { enabled: [{ name: 'NodeResourcesFit' as const, weight: 20 }] } };
  t.equal(choose(pod('p'), { ...cluster, profile: { plugins } }), 'empty');
});

t.test('NodeResourcesFit follows its scoring strategy', async (t) => {
  const chosen = (scoringStrategy: PluginArguments['scoringStrategy']) =>
    choose(pod('p'), { ...loaded, profile: withArguments('NodeResourcesFit', { scoringStrategy }) });
  t.equal(chosen({ type: 'LeastAllocated' }), 'empty');
  t.equal(chosen({ type: 'MostAllocated' }), 'busy');
  const ratio = (...points: readonly (readonly [number, number])[]) => {
    const shape = points.map(([utilization, score]) => ({ utilization, score }));
    return chosen({ type: 'RequestedToCapacityRatio', requestedToCapacityRatio: { shape } });
  };
  t.equal(ratio([0, 0], [50, 10], [100, 0]), 'half');
  t.equal(ratio([60, 0], [70, 10]), 'busy', 'above the last point, the score of that point applies');
  t.equal(ratio([20, 10], [30, 0]), 'empty', 'below the first point, the score of that point applies');
});

t.test('NodeResourcesFit weighs and ignores extended resources', async (t) => {
  const gpu = 'example.com/gpu';
  const nodes = [node('many', { allocatable: { [gpu]: '8' } }), node('few', { allocatable: { [gpu]: '2' } })];
  const chosen = (amount: string, args: PluginArguments) =>
    choose(pod('p', { requests: { [gpu]: amount } }), {
      nodes,
      profile: withArguments('NodeResourcesFit', args),
    });
  t.equal(chosen('1', { scoringStrategy: { type: 'MostAllocated', resources: [{ name: gpu }] } }), 'few');
  t.match(chosen('9', {}), /2 Insufficient example.com\/gpu/);
  t.equal(chosen('9', { ignoredResources: [gpu] }), 'many');
  t.equal(chosen('9', { ignoredResourceGroups: ['example.com'] }), 'many');
});

t.test('NodeAffinity adds its affinity to that of the pod', async (t) => {
  const nodes = [node('a', { labels: { disk: 'ssd' } }), node('b', { labels: { pool: 'batch' } })];
  const term = { matchExpressions: [{ key: 'pool', operator: 'Exists' as const }] };
  const required = withArguments('NodeAffinity', {
    addedAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] } },
  });
  t.equal(choose(pod('p'), { nodes, profile: required }), 'b');
  t.equal(
    choose(pod('p', { spec: { nodeSelector: { disk: 'ssd' } } }), { nodes, profile: required }),
    "0/2 nodes are available: 1 node(s) didn't match Pod's node affinity/selector, 1 node(s) didn't match scheduler-enforced node affinity.",
  );
  const preferred = withArguments('NodeAffinity', {
    addedAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: term }] },
  });
  t.equal(choose(pod('p'), { nodes, profile: preferred }), 'b');
});

t.test(
  'PodTopologySpread applies its default constraints to replicas that have no constraints',
  async (t) => {
    const ownedBy = (kind: string, name: string) =>
      pod(name, { metadata: { ownerReferences: [{ kind, uid: kind, controller: true }] } });
    const nodes = [
      node('a', { labels: { rack: '1' } }),
      node('b', { labels: { rack: '2' }, allocatable: { pods: '0' } }),
    ];
    const running = { a: [ownedBy('ReplicaSet', 'first'), ownedBy('Job', 'task')] };
    const profile = withArguments('PodTopologySpread', {
      defaultingType: 'List',
      defaultConstraints: [{ maxSkew: 1, topologyKey: 'rack', whenUnsatisfiable: 'DoNotSchedule' }],
    });
    t.equal(choose(ownedBy('ReplicaSet', 'p'), { nodes, running }), 'a');
    t.match(choose(ownedBy('ReplicaSet', 'p'), { nodes, running, profile }), /topology spread constraints/);
    t.equal(choose(ownedBy('Job', 'p'), { nodes, running, profile }), 'a');
    const two = { nodes: [node('a'), node('b')], running: { ...running, b: using('large', 2) } };
    t.equal(choose(ownedBy('ReplicaSet', 'p'), two), 'b');
    const none = withArguments('PodTopologySpread', { defaultingType: 'List' });
    t.equal(
      choose(ownedBy('ReplicaSet', 'p'), { ...two, profile: none }),
      'a',
      'an empty list spreads nothing',
    );
  },
);

t.test('InterPodAffinity can ignore the preferences of running pods', async (t) => {
  const term = { labelSelector: { matchLabels: { app: 'web' } }, topologyKey: 'kubernetes.io/hostname' };
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const cluster = { nodes: [node('a'), node('b')], running: { b: [pod('near', { spec: { affinity } })] } };
  t.equal(choose(pod('p'), cluster), 'b');
  for (const args of [{ hardPodAffinityWeight: 0 }, { ignorePreferredTermsOfExistingPods: true }])
    t.equal(choose(pod('p'), { ...cluster, profile: withArguments('InterPodAffinity', args) }), 'a');
});

t.test(
  'percentageOfNodesToScore ends the search early, but still finds the only suitable node',
  async (t) => {
    const large = node('large', { allocatable: { cpu: '64', memory: '64Gi' } });
    const nodes = [...Array.from({ length: 299 }, (_, index) => node(`n${index}`)), large];
    const small = pod('p', { requests: { cpu: '1', memory: '1Gi' } });
    t.equal(choose(small, { nodes }), 'n0');
    t.equal(choose(small, { nodes }, 0.9), 'large', 'the search starts at a random node');
    t.equal(choose(small, { nodes, profile: { percentageOfNodesToScore: 100 } }), 'large');
    t.equal(choose(pod('p', { requests: { cpu: '32' } }), { nodes }), 'large');
  },
);
