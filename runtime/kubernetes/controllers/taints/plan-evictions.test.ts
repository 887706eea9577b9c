import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { nextEvictionInMilliseconds, type ObservedPods, planEvictions } from './plan-evictions.ts';

const unreachable = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' };
const forSeconds = (tolerationSeconds: number) => ({ ...unreachable, operator: 'Exists', tolerationSeconds });

function pod(name: string, tolerations: readonly object[], more: object = {}): ApiObject {
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  const metadata = { name, namespace: 'd', uid: name };
  return { kind: 'Pod', apiVersion: 'v1', metadata, spec: { nodeName: 'n', tolerations }, status, ...more };
}

function observe(pods: readonly ApiObject[], taints: readonly object[], ready: string): ObservedPods {
  const status = { conditions: [{ type: 'Ready', status: ready }] };
  const node: ApiObject = {
    kind: 'Node',
    apiVersion: 'v1',
    metadata: { name: 'n' },
    spec: { taints },
    status,
  };
  const limitedMilliseconds = new Map(pods.map(({ metadata }) => [metadata.uid ?? '', 100_000]));
  return { node, pods, limitedMilliseconds, marked: new Set(['marked']), now: '2026-01-01T00:00:00Z' };
}

/** Describes the writes, for example as `remove web`. */
function writesFor(observed: ObservedPods): readonly string[] {
  return planEvictions(observed).map((write) => {
    if (write.kind !== 'patch') return `${write.kind} ${'ref' in write ? write.ref.name : ''}`;
    const { status } = write.patch.body as { status: { conditions: readonly { type: string }[] } };
    return `${status.conditions[0]?.type} ${write.ref.name}`;
  });
}

t.test('planEvictions deletes pods whose toleration ended, and marks pods as not ready', async (t) => {
  const pods = [
    pod('short', [forSeconds(100)]),
    pod('long', [forSeconds(300)]),
    pod('always', [{ operator: 'Exists' }]),
    pod('marked', [forSeconds(400)]),
    pod('ended', [], { status: { phase: 'Succeeded' } }),
  ];
  const observed = observe(pods, [unreachable], 'Unknown');
  t.same(writesFor(observed), [
    'Ready short',
    'DisruptionTarget short',
    'remove short',
    'Ready long',
    'Ready always',
  ]);
  t.equal(nextEvictionInMilliseconds(observed), 200_000);
});

t.test('planEvictions immediately deletes pods that do not tolerate a taint set by a user', async (t) => {
  const taints = [{ key: 'only', value: 'a', effect: 'NoExecute' }];
  const pods = [
    pod('a', [{ key: 'only', value: 'a' }]),
    pod('b', [{ key: 'only', value: 'b' }, forSeconds(300)]),
  ];
  t.same(writesFor(observe(pods, taints, 'True')), ['DisruptionTarget b', 'remove b']);
  t.same(writesFor(observe(pods, [{ ...taints[0], effect: 'NoSchedule' }], 'True')), []);
  t.equal(nextEvictionInMilliseconds(observe(pods, taints, 'True')), null);
});
