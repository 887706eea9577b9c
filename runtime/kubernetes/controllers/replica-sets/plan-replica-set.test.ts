import t from 'tap';
import type { ApiObject, ObjectMetadata } from '../../api/objects/object-bytes.ts';
import type { PodFailure } from '../workloads/open-workloads.ts';
import { planReplicaSet } from './plan-replica-set.ts';

const nowMilliseconds = Date.UTC(2026, 0, 2);
const labels = { app: 'web' };
const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'set', controller: true };

function replicaSet(replicas: number, more: object = {}): ApiObject {
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c' }] } };
  return {
    kind: 'ReplicaSet',
    apiVersion: 'apps/v1',
    metadata: { name: 'web', namespace: 'd', uid: 'set', generation: 1 },
    spec: { replicas, selector: { matchLabels: labels }, template },
    ...more,
  };
}

function pod(name: string, more: ObjectMetadata = {}, status: object = {}): ApiObject {
  const metadata = { name, namespace: 'd', uid: name, labels, ownerReferences: [owner], ...more };
  return { kind: 'Pod', apiVersion: 'v1', metadata, spec: { nodeName: 'n' }, status };
}

function ready(hoursAgo: number): object {
  const lastTransitionTime = new Date(nowMilliseconds - hoursAgo * 3_600_000).toISOString();
  return { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime }] };
}

function plan(set: ApiObject, pods: readonly ApiObject[], failure: PodFailure | null = null) {
  return planReplicaSet({ set, pods, related: pods, failure, nowMilliseconds });
}

/** The changes without the status. */
function changes(set: ApiObject, pods: readonly ApiObject[]) {
  return plan(set, pods).flatMap((action) => {
    if (action.kind === 'create pods') return [`create ${action.pods.length}`];
    if (action.kind === 'delete pods') return action.pods.map(({ metadata }) => `delete ${metadata.name}`);
    if (action.kind === 'write' && action.write.kind === 'patch') return [`patch ${action.write.ref.name}`];
    return [];
  });
}

t.test('planReplicaSet keeps the wanted number of pods', async (t) => {
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  for (const [name, set, pods, expected] of [
    ['no pod exists', replicaSet(3), [], ['create 3']],
    ['all pods exist', replicaSet(2), [pod('a'), pod('b')], []],
    ['a pod has ended', replicaSet(2), [pod('a'), pod('b', {}, { phase: 'Failed' })], ['create 1']],
    ['a pod is being deleted', replicaSet(2), [pod('a'), pod('b', { deletionTimestamp })], ['create 1']],
    ['there is one pod too many', replicaSet(1), [pod('a', {}, ready(1)), pod('b')], ['delete b']],
    ['a pod has no owner', replicaSet(1), [pod('a', { ownerReferences: [] })], ['patch a']],
    ['a pod lost its label', replicaSet(1), [pod('a', { labels: {} })], ['patch a', 'create 1']],
    ['very many pods are missing', replicaSet(5000), [], ['create 500']],
    [
      'the ReplicaSet is being deleted',
      replicaSet(3, { metadata: { uid: 'set', deletionTimestamp } }),
      [],
      [],
    ],
  ] as const)
    t.same(changes(set, pods), expected, name);
});

t.test('planReplicaSet first deletes the pods whose deletion matters least', async (t) => {
  const cost = { annotations: { 'controller.kubernetes.io/pod-deletion-cost': '-5' } };
  const creationTimestamp = '2026-01-01T00:00:00Z';
  const old = pod('old', { creationTimestamp }, ready(20));
  const young = pod('young', { creationTimestamp }, ready(1));
  const cheap = pod('cheap', { creationTimestamp, ...cost }, ready(20));
  const starting = pod('starting', { creationTimestamp }, { phase: 'Running' });
  const pending = { ...pod('pending', { creationTimestamp }, { phase: 'Pending' }), spec: {} };
  const all = [old, young, cheap, starting, pending];
  t.same(
    changes(replicaSet(0), all),
    ['pending', 'starting', 'cheap', 'young', 'old'].map((name) => `delete ${name}`),
  );
});

t.test('planReplicaSet reports in the status why pods are missing', async (t) => {
  const failure = { reason: 'FailedCreate', message: 'exceeded quota' } as const;
  const [status] = plan(replicaSet(1), [], failure);
  const conditions = [{ type: 'ReplicaFailure', status: 'True', ...failure }];
  t.match(status, { write: { subresource: 'status', object: { status: { replicas: 0, conditions } } } });
  const reported = replicaSet(1, {
    status: { replicas: 0, terminatingReplicas: 0, observedGeneration: 1, conditions },
  });
  t.match(plan(reported, [], { ...failure, message: 'another pod' }), [{ kind: 'create pods' }]);
  const after = plan(reported, [pod('a', {}, ready(1))], failure);
  t.match(after, [{ kind: 'write' }, { kind: 'forget failure' }]);
  t.notMatch(after[0], { write: { object: { status: { conditions: [{}] } } } });
});

t.test('planReplicaSet counts a pod as available after minReadySeconds', async (t) => {
  const set = replicaSet(2);
  const slow = { ...set, spec: { ...(set.spec as object), minReadySeconds: 7200 } };
  const [status] = plan(slow, [pod('a', {}, ready(1)), pod('b', {}, ready(3))]);
  t.match(status, { write: { object: { status: { readyReplicas: 2, availableReplicas: 1 } } } });
});
