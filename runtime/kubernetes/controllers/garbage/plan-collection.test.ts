import t from 'tap';
import type { ApiObject, ObjectMetadata } from '../../api/objects/object-bytes.ts';
import { type GraphNode, needsCheck, ownerGraph } from './owner-graph.ts';
import { type OwnerState, planCollection } from './plan-collection.ts';

const of = {
  group: '',
  version: 'v1',
  resource: 'configmaps',
  kind: 'ConfigMap',
  namespaced: true,
  verbs: [],
  isPreferred: true,
};
const deletionTimestamp = '2026-01-01T00:00:00Z';
const inForeground = { deletionTimestamp, finalizers: ['example.com/f', 'foregroundDeletion'] };

function object(name: string, metadata: ObjectMetadata = {}): ApiObject {
  const own = { name, namespace: 'd', uid: `uid-${name}`, resourceVersion: '7' };
  return { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata: { ...own, ...metadata } };
}

function node(name: string, metadata: ObjectMetadata = {}): GraphNode {
  return { of, object: object(name, metadata) };
}

function reference(name: string, more: object = {}) {
  return { apiVersion: 'v1', kind: 'ConfigMap', name, uid: `uid-${name}`, ...more };
}

const states = (...all: readonly OwnerState['state'][]): readonly OwnerState[] =>
  all.map((state, index) => ({ reference: reference(`o${index}`), state }));

t.test(
  'planCollection removes references to deleted owners, and deletes an object after its last owner',
  async (t) => {
    const item = node('a');
    const removal = (propagation: string) => [{ kind: 'remove', options: { uid: 'uid-a', propagation } }];
    const patch = (ownerReferences: unknown) => [
      {
        kind: 'patch',
        patch: { kind: 'merge', body: { metadata: { uid: 'uid-a', resourceVersion: '7', ownerReferences } } },
      },
    ];
    for (const [name, owners, dependents, expected] of [
      ['no owners', [], [], []],
      ['all owners exist', states('there', 'there'), [], []],
      ['all owners are deleted', states('gone', 'gone'), [], removal('Background')],
      ['one of two owners is deleted', states('there', 'gone'), [], patch([reference('o0')])],
      [
        'one of two owners waits for its dependents',
        states('there', 'waiting'),
        [],
        patch([reference('o0')]),
      ],
      ['the only owner waits for its dependents', states('waiting'), [], removal('Background')],
      [
        'the only owner waits for its dependents, and the object has dependents itself',
        states('waiting'),
        [node('b')],
        removal('Foreground'),
      ],
      ['it is unclear which owner is meant', states('gone', 'impossible'), [], []],
    ] as const) {
      t.match(planCollection({ node: item, live: item.object, owners, dependents }), expected, name);
    }
    const kept = object('a', { finalizers: ['orphan'] });
    t.match(
      planCollection({ node: item, live: kept, owners: states('gone'), dependents: [] }),
      removal('Orphan'),
    );
  },
);

t.test('planCollection does nothing if the object is deleted, being deleted or replaced', async (t) => {
  const item = node('a');
  t.same(planCollection({ node: item, live: null, owners: states('gone'), dependents: [] }), []);
  const another = object('a', { uid: 'other' });
  t.same(planCollection({ node: item, live: another, owners: states('gone'), dependents: [] }), []);
  const deleted = object('a', { deletionTimestamp, finalizers: ['example.com/f'] });
  t.same(planCollection({ node: item, live: deleted, owners: states('gone'), dependents: [] }), []);
});

t.test('planCollection removes the foreground finalizer when no dependent blocks the deletion', async (t) => {
  const item = node('a', inForeground);
  const plan = (dependents: readonly GraphNode[]) =>
    planCollection({ node: item, live: item.object, owners: [], dependents });
  const last = { kind: 'patch', patch: { body: { metadata: { finalizers: ['example.com/f'] } } } };
  t.match(plan([]), [last]);
  const free = node('b', { ownerReferences: [reference('a')] });
  t.match(plan([free]), [{ kind: 'look', uids: ['uid-b'] }, last]);
  const blocking = node('c', { ownerReferences: [reference('a', { blockOwnerDeletion: true })] });
  t.same(plan([blocking]), [{ kind: 'look', uids: ['uid-c'] }]);
  const going = node('c', { ...blocking.object.metadata, deletionTimestamp });
  t.same(plan([going]), []);
});

t.test('planCollection unblocks objects that wait for each other', async (t) => {
  const item = node('a', { ownerReferences: [reference('o0', { blockOwnerDeletion: true })] });
  const dependents = [node('b', inForeground)];
  t.match(planCollection({ node: item, live: item.object, owners: states('waiting'), dependents }), [
    { patch: { body: { metadata: { ownerReferences: [{ name: 'o0', blockOwnerDeletion: false }] } } } },
    { kind: 'remove', options: { propagation: 'Foreground' } },
  ]);
});

t.test('ownerGraph returns the objects that a change affects', async (t) => {
  const graph = ownerGraph();
  const child = node('child', { ownerReferences: [reference('owner')] });
  t.same(graph.put(child), ['uid-child'], 'the child must be checked, because its owner is unknown');
  t.same(graph.put(node('owner')), []);
  t.notOk(needsCheck(child, graph.node));
  t.same(graph.put(child), [], 'an unchanged child need not be checked');
  t.same(graph.put(node('owner', inForeground)), ['uid-owner']);
  t.same(graph.dependents('uid-owner'), [child]);
  t.same(
    graph.put(node('child', { ownerReferences: [] })),
    ['uid-owner'],
    'the owner must be checked, because it no longer waits for the child',
  );
  t.same(graph.dependents('uid-owner'), []);
  graph.put(child);
  t.same(graph.remove('uid-owner'), ['uid-child']);
  t.same(graph.remove('uid-child'), []);
  t.same(graph.dependents('uid-owner'), []);
});

t.test('ownerGraph reports references with a wrong namespace or name', async (t) => {
  const graph = ownerGraph();
  graph.put(node('stranger', { namespace: 'e', ownerReferences: [reference('owner')] }));
  graph.put(node('mistaken', { ownerReferences: [reference('owner', { name: 'other' })] }));
  graph.put(node('child', { ownerReferences: [reference('owner')] }));
  t.same(graph.put(node('owner')), ['uid-stranger', 'uid-mistaken']);
  t.same(graph.put(node('late', { namespace: 'e', ownerReferences: [reference('owner')] })), ['uid-late']);
});
