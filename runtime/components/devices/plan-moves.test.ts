import t from 'tap';
import { deviceObject, readDeviceObject } from '../../config/devices-schema.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { deviceProblems, findStranded, findUnplaced, hasUnevenDevices, mayFollow } from './plan-moves.ts';

const resource = 'devices.trivet/stick';
const node = (name: string, count: number | null, { ready = 'True', spec = {} } = {}) =>
  ({
    metadata: { name, labels: { 'kubernetes.io/hostname': name } },
    spec,
    status: {
      allocatable: count === null ? {} : { [resource]: `${count}` },
      conditions: [{ type: 'Ready', status: ready }],
    },
  }) as unknown as ApiObject;
const pod = (kind: string | null, spec = {}) =>
  ({
    metadata: {
      name: 'reader',
      namespace: 'default',
      ownerReferences: kind === null ? [] : [{ kind, controller: true }],
    },
    spec: { nodeName: 'a', containers: [{ resources: { limits: { [resource]: '1' } } }], ...spec },
    status: { phase: 'Running' },
  }) as unknown as ApiObject;
const moved = [node('a', 0), node('b', 1)];
const stick = readDeviceObject(deviceObject('stick', { serial: 'A' }));

function follows(one: ApiObject, nodes: readonly ApiObject[]): boolean {
  const placement = { nodes, volumeOf: () => null, ownerOf: () => null };
  return hasUnevenDevices(nodes) && findStranded([one], nodes).some((it) => mayFollow(it, placement));
}

t.test('a pod follows its device only if a replacement can run there', async (t) => {
  t.ok(follows(pod('ReplicaSet'), moved));
  t.notOk(follows(pod('ReplicaSet'), [node('a', 0), node('b', 0)]), 'no machine has it');
  t.notOk(follows(pod('ReplicaSet'), [node('a', 1), node('b', 1)]), 'both have one');
  t.notOk(follows(pod('ReplicaSet'), [node('a', null), node('b', 1)]), 'its node has not looked yet');
  t.notOk(follows(pod('ReplicaSet'), [node('a', 0), node('b', 1, { ready: 'Unknown' })]));
  t.notOk(follows(pod('ReplicaSet'), [node('a', 0), node('b', 1, { spec: { unschedulable: true } })]));
  t.notOk(follows(pod('ReplicaSet', { nodeSelector: { 'kubernetes.io/hostname': 'a' } }), moved));
  t.notOk(follows(pod('DaemonSet'), moved));
  t.notOk(follows(pod(null), moved));
});

t.test('deviceProblems reports a missing device, an invalid one, and a pod that cannot follow', async (t) => {
  const codes = (...args: Parameters<typeof deviceProblems>) =>
    deviceProblems(...args).map(({ code }) => code);
  t.same(codes([stick], moved, []), []);
  t.same(codes([stick], [node('a', 0), node('b', 1, { ready: 'Unknown' })], []), ['DeviceMissing']);
  t.same(codes([stick], moved, findStranded([pod(null)], moved)), ['DeviceElsewhere']);
  t.same(codes([stick], moved, findStranded([pod('DaemonSet')], moved)), []);
  const waiting = (message: string) => ({
    ...pod('ReplicaSet', { nodeName: '' }),
    status: { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }] },
  });
  const ofVolume = waiting("2 node(s) didn't match PersistentVolume's node affinity");
  t.same(codes([stick], moved, findUnplaced([ofVolume], moved)), ['DeviceElsewhere']);
  t.same(findUnplaced([waiting('3 Insufficient memory')], moved), []);
  const unknown = { metadata: { name: 'trivet-device-stick' }, data: { serial: 'A', users: 'me' } };
  t.same(codes([readDeviceObject(unknown)], moved, []), ['DeviceInvalid']);
});
