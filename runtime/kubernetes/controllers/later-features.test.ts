import t from 'tap';
import { resources } from '../client/object-ref.ts';
import { planNamespaceDeletion } from './namespaces/plan-deletion.ts';
import { planReplicaSet } from './replica-sets/plan-replica-set.ts';

const now = '2026-01-01T00:00:00Z';
const objectOf = (kind: string, metadata = {}) => ({
  kind,
  apiVersion: 'v1',
  metadata: { name: 'a', uid: kind, ...metadata },
});

t.test('a namespace keeps its other objects until its pods are gone', async (t) => {
  const plan = (...pods: object[]) => {
    const contents = [
      { of: resources.configMaps, items: [objectOf('ConfigMap')], count: 1, failure: '' },
      ...pods.map((one) => ({ of: resources.pods, items: [objectOf('Pod', one)], count: 1, failure: '' })),
    ];
    const namespace = objectOf('Namespace', { deletionTimestamp: now });
    return planNamespaceDeletion({ namespace, contents, stale: [], now }).map((one) =>
      one.kind === 'removeAll' ? one.of.resource : one.kind,
    );
  };
  t.strictSame([plan({}), plan({ deletionTimestamp: now }), plan()], [['pods'], ['status'], ['configmaps']]);
});

t.test('a ReplicaSet counts its terminating pods that have not ended', async (t) => {
  const ownerReferences = [{ kind: 'ReplicaSet', name: 'a', uid: 'ReplicaSet', controller: true }];
  const pods = ['Running', 'Failed'].map((phase) => ({
    ...objectOf('Pod', { deletionTimestamp: now, ownerReferences }),
    status: { phase },
  }));
  const set = { ...objectOf('ReplicaSet'), spec: { replicas: 0, selector: {} } };
  t.has(planReplicaSet({ set, pods, related: [], failure: null, nowMilliseconds: 0 }), [
    { write: { object: { status: { replicas: 0, terminatingReplicas: 1 } } } },
  ]);
});
