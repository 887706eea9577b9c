import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { daemonPod, daemonSpec, nodeOf } from './daemon-pod.ts';
import { type Fit, fitOf } from './node-fit.ts';
import { type DaemonFacts, planDaemonPods } from './plan-pods.ts';

const nowMilliseconds = Date.UTC(2026, 0, 2);

interface PodState {
  readonly hash?: string;
  readonly phase?: string;
  readonly isReady?: boolean;
  readonly isDeleted?: boolean;
}

function pod(name: string, nodeName: string, state: PodState = {}): ApiObject {
  const { hash = 'new', phase = 'Running', isReady = true, isDeleted = false } = state;
  const deletion = isDeleted ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {};
  const ready = {
    type: 'Ready',
    status: isReady ? 'True' : 'False',
    lastTransitionTime: '2026-01-01T00:00:00Z',
  };
  return {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name, labels: { 'controller-revision-hash': hash }, ...deletion },
    spec: { nodeName },
    status: { phase, conditions: [ready] },
  };
}

function plan(rollingUpdate: object, pods: readonly ApiObject[], more: Partial<DaemonFacts> = {}) {
  const fits = new Map<string, Fit>(['a', 'b', 'c'].map((name) => [name, 'run']));
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate };
  const spec = { selector: {}, template: {}, updateStrategy };
  const facts = { spec, hash: 'new', fits, pods, waitUntilMilliseconds: new Map(), nowMilliseconds, ...more };
  const { create, remove } = planDaemonPods(facts);
  return [...create.map((name) => `+${name}`), ...remove.map(({ metadata }) => `-${metadata.name}`)];
}

t.test('planDaemonPods keeps one pod on each node that fits', async (t) => {
  const [a, b, c] = ['a', 'b', 'c'].map((name) => pod(name, name)) as [ApiObject, ApiObject, ApiObject];
  for (const [name, pods, more, expected] of [
    ['no pod exists', [], {}, ['+a', '+b', '+c']],
    ['all pods exist', [a, b, c], {}, []],
    ['a deleted pod still runs', [a, b, pod('c', 'c', { isDeleted: true })], {}, []],
    ['a node has two pods', [a, b, c, pod('z', 'a')], {}, ['-z']],
    ['a pod has failed', [a, b, pod('c', 'c', { phase: 'Failed' })], {}, ['-c']],
    [
      'a pod has failed again and again',
      [a, b, pod('c', 'c', { phase: 'Failed' })],
      { waitUntilMilliseconds: new Map([['c', nowMilliseconds + 1]]) },
      [],
    ],
    [
      'a node refuses all pods',
      [a, b],
      {
        fits: new Map([
          ['a', 'leave'],
          ['b', 'run'],
        ] as const),
      },
      ['-a'],
    ],
    [
      'a node refuses new pods',
      [a, b],
      {
        fits: new Map([
          ['a', 'stay'],
          ['b', 'run'],
        ] as const),
      },
      [],
    ],
    [
      'a node refuses new pods, and has none',
      [b],
      {
        fits: new Map([
          ['a', 'stay'],
          ['b', 'run'],
        ] as const),
      },
      [],
    ],
  ] as const)
    t.same(plan({ maxUnavailable: 1 }, pods, more), expected, name);
});

t.test('planDaemonPods replaces old pods within the limits', async (t) => {
  const old = (name: string, state: PodState = {}): ApiObject =>
    pod(`old-${name}`, name, { hash: 'old', ...state });
  const starting = pod('a', 'a', { isReady: false });
  for (const [name, limits, pods, expected] of [
    ['one pod may be unavailable', { maxUnavailable: 1 }, [old('a'), old('b'), old('c')], ['-old-a']],
    [
      'half of the pods may be unavailable',
      { maxUnavailable: '50%' },
      [old('a'), old('b'), old('c')],
      ['-old-a', '-old-b'],
    ],
    ['a new pod is starting', { maxUnavailable: 1 }, [starting, old('b'), old('c')], []],
    [
      'an old pod is not ready',
      { maxUnavailable: 1 },
      [starting, old('b', { isReady: false }), old('c')],
      ['-old-b'],
    ],
    [
      'a broken pod uses up the limit',
      { maxUnavailable: 1 },
      [old('a', { isReady: false }), old('b'), old('c')],
      ['-old-a'],
    ],
    [
      'a new pod may run beside the old pod',
      { maxSurge: 1, maxUnavailable: 0 },
      [old('a'), old('b'), old('c')],
      ['+a'],
    ],
    [
      'the new pod beside the old pod is starting',
      { maxSurge: 1, maxUnavailable: 0 },
      [old('a'), starting, old('b'), old('c')],
      [],
    ],
    [
      'the new pod beside the old pod is available',
      { maxSurge: 1, maxUnavailable: 0 },
      [old('a'), pod('a', 'a'), old('b'), old('c')],
      ['-old-a'],
    ],
  ] as const)
    t.same(plan(limits, pods), expected, name);
  const fits = new Map<string, Fit>([
    ['a', 'stay'],
    ['b', 'run'],
  ]);
  t.same(
    plan({ maxSurge: 1 }, [old('a'), old('b')], { fits }),
    ['+b'],
    'a node that refuses new pods gets no new pod',
  );
  const spec = { selector: {}, template: {}, updateStrategy: { type: 'OnDelete' } };
  t.same(plan({}, [old('a'), old('b'), old('c')], { spec }), []);
});

t.test('fitOf compares the pod with the name, labels and taints of the node', async (t) => {
  const node = (taints: readonly object[]): ApiObject => ({
    kind: 'Node',
    apiVersion: 'v1',
    metadata: { name: 'a', labels: { disk: 'ssd', size: '8' } },
    spec: { taints },
  });
  const required = (term: object): Partial<PodSpec> => ({
    affinity: {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] } },
    },
  });
  const taint = (key: string, effect: string, value = '') => ({ key, effect, value });
  for (const [name, spec, taints, expected] of [
    ['no conditions', {}, [], 'run'],
    ['another node is named', { nodeName: 'b' }, [], 'leave'],
    ['a label fits', { nodeSelector: { disk: 'ssd' } }, [], 'run'],
    ['a label is missing', { nodeSelector: { gpu: 'yes' } }, [], 'leave'],
    [
      'a number is larger',
      required({ matchExpressions: [{ key: 'size', operator: 'Gt', values: ['4'] }] }),
      [],
      'run',
    ],
    [
      'a name is excluded',
      required({ matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: ['a'] }] }),
      [],
      'leave',
    ],
    ['a term is empty', required({}), [], 'leave'],
    ['the node refuses new pods', {}, [taint('x', 'NoSchedule')], 'stay'],
    ['the node refuses all pods', {}, [taint('x', 'NoExecute')], 'leave'],
    ['the node prefers other pods', {}, [taint('x', 'PreferNoSchedule')], 'run'],
    [
      'the pod tolerates the value',
      { tolerations: [{ key: 'x', value: 'v' }] },
      [taint('x', 'NoExecute', 'v')],
      'run',
    ],
    [
      'the pod tolerates another value',
      { tolerations: [{ key: 'x', value: 'w' }] },
      [taint('x', 'NoExecute', 'v')],
      'leave',
    ],
    [
      'the pod tolerates everything',
      { tolerations: [{ operator: 'Exists' }] },
      [taint('x', 'NoExecute')],
      'run',
    ],
    ['the node is unreachable', {}, [taint('node.kubernetes.io/unreachable', 'NoExecute')], 'run'],
    ['the node is cordoned', {}, [taint('node.kubernetes.io/unschedulable', 'NoSchedule')], 'run'],
  ] as const)
    t.equal(fitOf(daemonSpec({ spec: { containers: [], ...spec } }), node(taints)), expected, name);
});

t.test('daemonPod names its node in the affinity, for the scheduler', async (t) => {
  const template = { metadata: { labels: { app: 'a' } }, spec: { containers: [{ name: 'c' }] } };
  const metadata = { name: 's', annotations: { 'deprecated.daemonset.template.generation': '3' } };
  const set = { kind: 'DaemonSet', apiVersion: 'apps/v1', metadata, spec: { selector: {}, template } };
  const made = daemonPod(set, 'n', 'hash');
  t.equal(nodeOf(made), 'n');
  t.same(made.metadata.labels, {
    app: 'a',
    'controller-revision-hash': 'hash',
    'pod-template-generation': '3',
  });
});
