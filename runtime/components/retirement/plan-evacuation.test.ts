import t from 'tap';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { sampleCopy as copy, gibibyte, sampleRecord } from '../storage/testing/samples.ts';
import { newVolume } from '../storage/volume-object.ts';
import { type ObservedEvacuation, planEvacuation } from './plan-evacuation.ts';

const names = { namespace: 'shop', name: 'data' };
const nodes = ['a', 'b', 'c'].map((name) => ({
  metadata: {
    name,
    labels: { 'kubernetes.io/hostname': name },
    annotations: { 'trivet/storage': String(9 * gibibyte) },
  },
})) as unknown as ApiObject[];
const members = ['a', 'b', 'c'].map((name) => ({ id: name, name, isOnline: true }));
const podOf = (kind: string) =>
  ({
    metadata: { ...names, ownerReferences: [{ kind, controller: true }] },
    spec: {
      nodeName: 'a',
      containers: [],
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }],
    },
  }) as unknown as ApiObject;

function plan(record: Partial<VolumeRecord>, change: Partial<ObservedEvacuation> = {}) {
  const volumes = [newVolume('v', { claimRef: names }, sampleRecord(record))];
  const claims = [{ metadata: names, spec: { volumeName: 'v' } }] as unknown as ApiObject[];
  return planEvacuation({
    node: 'a',
    members,
    nodes,
    pods: [],
    volumes,
    claims,
    hasOlderMember: false,
    ...change,
  });
}

t.test(
  'the pods of a replicated volume leave first, and the machine stays until the new copy is complete',
  async (t) => {
    t.has(plan({ writer: 'a' }, { pods: [podOf('ReplicaSet')] }), [{ kind: 'evict', title: 'shop/data' }]);
    t.has(plan({ copies: [copy('a')] }, { pods: [podOf('ReplicaSet')] }), [{ kind: 'wait' }]);
    t.has(plan({}), [{ kind: 'wait' }]);
    const retired = copy('a', { state: 'outdated' });
    t.match(plan({ copies: [copy('b'), copy('c', { state: 'partial', percent: 40.5 })], retired }), [
      { text: /c is receiving.* 40 %/ },
    ]);
    t.strictSame(plan({ copies: [copy('b'), copy('c')], retired }), []);
  },
);

t.test('planEvacuation says why a copy cannot move', async (t) => {
  t.match(plan({}, { members: members.slice(0, 2) }), [
    { reason: /No further machine has room for a copy of 1Gi/ },
  ]);
  t.match(plan({ wantedBytes: 20 * gibibyte }), [{ reason: /No further machine has room/ }]);
  t.match(plan({}, { members: members.map((one) => ({ ...one, isOnline: one.name !== 'b' })) }), [
    { reason: /on b, which is offline/ },
  ]);
  t.match(plan({ writer: 'a' }, { pods: [podOf('DaemonSet')] }), [
    { reason: /pod shop.data would not start/ },
  ]);
  t.match(plan({}, { hasOlderMember: true }), [{ reason: /finish the update/ }]);
});
