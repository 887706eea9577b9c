import t from 'tap';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { created, describeErrors, errorsOfNew, updated, withDefaults } from '../testing/strategy-steps.ts';
import { namespaces } from './namespaces.ts';
import { nodes } from './nodes.ts';

const namespace = { kind: 'Namespace', apiVersion: 'v1', metadata: { name: 'a' } };
const node = { kind: 'Node', apiVersion: 'v1', metadata: { name: 'n' } };

t.test('new namespaces get a label with their name, a finalizer and a phase', async (t) => {
  t.has(created(namespaces, namespace), {
    metadata: { labels: { 'kubernetes.io/metadata.name': 'a' } },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  });
  const own = created(namespaces, { ...namespace, spec: { finalizers: ['example.com/f'] } });
  t.same(own.spec, { finalizers: ['example.com/f', 'kubernetes'] });
});

t.test('an update does not change the finalizers of a namespace', async (t) => {
  const old = created(namespaces, namespace);
  t.same(updated(namespaces, { ...namespace, spec: { finalizers: [] } }, old).spec, old.spec);
});

t.test('the finalize subresource changes only the finalizers of a namespace, and checks them', async (t) => {
  const old = { ...created(namespaces, namespace), status: { phase: 'Terminating' } };
  const sent = { ...old, spec: { finalizers: ['f'] }, status: {} };
  const next = namespaces.parts!.finalize!.take(sent, old);
  t.same(next, { ...old, spec: { finalizers: ['f'] } });
  t.match(describeErrors(namespaces.parts!.finalize!.check?.(next, old)), [
    /^spec\.finalizers: Invalid value: "f"/,
  ]);
});

t.test('the phase of a namespace must be Terminating during its deletion, and Active before', async (t) => {
  const old = created(namespaces, namespace);
  const check = (metadata: object, phase: string) =>
    describeErrors(
      namespaces.checkStatusUpdate?.(
        { ...old, metadata: { ...old.metadata, ...metadata }, status: { phase } },
        old,
      ),
    );
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  t.same(check({}, 'Active'), []);
  t.same(check({ deletionTimestamp }, 'Terminating'), []);
  t.same(check({}, 'Terminating'), [
    'status.Phase: Invalid value: "Terminating": may only be \'Active\' if `deletionTimestamp` is empty',
  ]);
  t.same(check({ deletionTimestamp }, 'Active'), [
    'status.Phase: Invalid value: "Active": may only be \'Terminating\' if `deletionTimestamp` is not empty',
  ]);
});

t.test('a finalizer of a namespace needs a domain, unless Kubernetes itself defines it', async (t) => {
  t.same(errorsOfNew(namespaces, { ...namespace, spec: { finalizers: ['f'] } }), [
    'spec.finalizers: Invalid value: "f": name is neither a standard finalizer name nor is it fully qualified',
  ]);
});

t.test('a new node keeps its status, gets defaults, and loses unsupported fields', async (t) => {
  t.equal(nodes.takesFirstStatus, true);
  const filled = withDefaults(nodes, {
    ...node,
    spec: { podCIDR: '10.0.0.0/24' },
    status: { capacity: { cpu: '4' } },
  });
  t.has(filled, { spec: { podCIDRs: ['10.0.0.0/24'] }, status: { allocatable: { cpu: '4' } } });
  const old = {
    spec: { configSource: {} },
    status: { config: {}, features: { supplementalGroupsPolicy: true } },
  };
  const plain = created(nodes, { ...node, ...old });
  t.same(plain.spec, {});
  t.match(plain.status, { config: undefined, features: old.status.features });
});

t.test('invalid nodes are refused with the messages of kube-apiserver', async (t) => {
  const taint = { key: 'a', value: 'b', effect: 'NoSchedule' };
  for (const [spec, expected] of [
    [{ taints: [taint, { ...taint, effect: 'NoExecute' }] }, []],
    [
      { taints: [taint, taint] },
      [
        'metadata.taints[1]: Duplicate value: {"Key":"a","Value":"b","Effect":"NoSchedule","TimeAdded":null}: taints must be unique by key and effect pair',
      ],
    ],
    [
      { taints: [{ key: 'a', effect: 'No' }] },
      [
        'metadata.taints[0].effect: Unsupported value: "No": supported values: "NoSchedule", "PreferNoSchedule", "NoExecute"',
      ],
    ],
    [{ taints: [{ key: 'a' }] }, ['metadata.taints[0].effect: Required value']],
    [
      { podCIDRs: ['10.0.0.0/24', '10.1.0.0/24'] },
      [
        'spec.podCIDRs: Invalid value: ["10.0.0.0/24","10.1.0.0/24"]: may specify no more than one CIDR for each IP family',
      ],
    ],
    [{ podCIDRs: ['10.0.0.0/24', 'fd00::/64'] }, []],
  ] as const) {
    t.same(errorsOfNew(nodes, { ...node, spec }), expected, JSON.stringify(spec));
  }
});

t.test('the old node annotations that `spec.taints` has replaced are still checked', async (t) => {
  const key = 'scheduler.alpha.kubernetes.io/';
  const avoid = (controller: object | null) => ({
    [`${key}preferAvoidPods`]: JSON.stringify({
      preferAvoidPods: [{ podSignature: { podController: controller } }],
    }),
  });
  const at = `metadata.annotations.${key}preferAvoidPods[0].PodSignature`;
  for (const [annotations, expected] of [
    [avoid({ kind: 'ReplicaSet', name: 'a', controller: true }), []],
    [avoid(null), [`${at}: Required value`]],
    [
      avoid({ controller: false }),
      [`${at}.PodController.Controller: Invalid value: false: must point to a controller`],
    ],
    [{ [`${key}preferAvoidPods`]: '' }, []],
    [
      { [`${key}taints`]: '[{"key":"a","effect":"No"}]' },
      [
        `metadata.annotations.${key}taints[0].effect: Unsupported value: "No": supported values: "NoSchedule", "PreferNoSchedule", "NoExecute"`,
      ],
    ],
  ] as const) {
    t.same(
      errorsOfNew(nodes, { ...node, metadata: { name: 'n', annotations } }),
      expected,
      JSON.stringify(annotations),
    );
  }
  for (const text of ['x', '1', '{"preferAvoidPods":1}', '{"preferAvoidPods":[null]}']) {
    const annotations = { [`${key}preferAvoidPods`]: text };
    const next = { ...node, metadata: { name: 'n', annotations } } as ApiObject;
    t.match(describeErrors(nodes.checkStatusUpdate?.(next, node as ApiObject)), [
      /^metadata\.annotations\.AvoidPods: Invalid value: "scheduler\.alpha\.kubernetes\.io\/preferAvoidPods": /,
    ]);
  }
});

t.test('updates can set the pod range and the provider id of a node, but cannot change them', async (t) => {
  const old = { ...node, spec: { podCIDRs: ['10.0.0.0/24'], providerID: 'p' } } as ApiObject;
  t.same(describeErrors(nodes.checkUpdate?.({ ...old, spec: {} }, old)), [
    'spec.podCIDRs: Forbidden: node updates may not change podCIDR except from "" to valid',
    'spec.providerID: Forbidden: node updates may not change providerID except from "" to valid',
  ]);
  t.same(describeErrors(nodes.checkUpdate?.(old, node as ApiObject)), []);
});
