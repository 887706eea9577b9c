import t from 'tap';
import {
  created,
  errorsOfNew,
  errorsOfStatus,
  errorsOfUpdate,
  patched,
  withDefaults,
} from '../testing/strategy-steps.ts';
import { daemonSet, deployment, replicaSet, statefulSet } from '../testing/workloads.ts';
import { controllerRevisions } from './controller-revisions.ts';
import { daemonSets } from './daemon-sets.ts';
import { deployments } from './deployments.ts';
import { replicaSets } from './replica-sets.ts';
import { statefulSets } from './stateful-sets.ts';

const kinds = {
  Deployment: deployments,
  ReplicaSet: replicaSets,
  DaemonSet: daemonSets,
  StatefulSet: statefulSets,
};
const samples = {
  Deployment: deployment,
  ReplicaSet: replicaSet,
  DaemonSet: daemonSet,
  StatefulSet: statefulSet,
};
type Kind = keyof typeof kinds;

t.test('minimal objects are valid', async (t) => {
  for (const kind of Object.keys(kinds) as Kind[]) t.same(errorsOfNew(kinds[kind], samples[kind]), [], kind);
});

t.test('deployments get the defaults of the API', async (t) => {
  t.match(withDefaults(deployments, deployment).spec, {
    replicas: 1,
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '25%', maxSurge: '25%' } },
    revisionHistoryLimit: 10,
    progressDeadlineSeconds: 600,
    template: { spec: { restartPolicy: 'Always' } },
  });
  const recreated = withDefaults(
    deployments,
    patched(deployment, { spec: { strategy: { type: 'Recreate' } } }),
  );
  t.same((recreated.spec as { strategy: object }).strategy, { type: 'Recreate' });
});

t.test('daemon sets get the defaults of the API', async (t) => {
  t.has(created(daemonSets, daemonSet), {
    metadata: { annotations: { 'deprecated.daemonset.template.generation': '1' } },
    spec: {
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
      revisionHistoryLimit: 10,
    },
  });
});

t.test('stateful sets get the defaults of the API', async (t) => {
  const spec = { volumeClaimTemplates: [{ metadata: { name: 'v' }, spec: { resources: {} } }] };
  t.match(withDefaults(statefulSets, patched(statefulSet, { spec })).spec, {
    replicas: 1,
    podManagementPolicy: 'OrderedReady',
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
    revisionHistoryLimit: 10,
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    volumeClaimTemplates: [{ spec: { volumeMode: 'Filesystem' }, status: { phase: 'Pending' } }],
  });
});

t.test('daemon sets count template changes in an annotation that updates cannot set', async (t) => {
  const old = created(daemonSets, daemonSet);
  const next = patched(old, { spec: { template: { metadata: { labels: { app: 'a', b: 'c' } } } } });
  const generation = 'deprecated.daemonset.template.generation';
  const annotationsOf = (object: object): object =>
    (object as { metadata: { annotations: object } }).metadata.annotations;
  t.same(annotationsOf(daemonSets.prepareUpdate!(next, old)), { [generation]: '2' });
  const lied = patched(old, { metadata: { annotations: { [generation]: '7' } } });
  t.same(annotationsOf(daemonSets.prepareUpdate!(lied, old)), { [generation]: '1' });
});

t.test('a change of annotations raises the generation of a deployment', async (t) => {
  const old = { ...created(deployments, deployment), metadata: { name: 'a', generation: 4 } };
  const next = patched(old, { metadata: { annotations: { a: 'b' } } });
  t.equal(deployments.prepareUpdate?.(next, old).metadata.generation, 5);
  t.equal(deployments.prepareUpdate?.(old, old).metadata.generation, 4);
});

const differ = `spec.template.metadata.labels: Invalid value: {"app":"b"}: \`selector\` does not match template \`labels\``;
const otherLabels = { template: { metadata: { labels: { app: 'b' } } } };
const negative = 'must be greater than or equal to 0';

const cases: readonly (readonly [kind: Kind, spec: object, ...errors: readonly string[]])[] = [
  ['Deployment', otherLabels, differ],
  ['ReplicaSet', otherLabels, differ],
  ['DaemonSet', otherLabels, differ],
  ['StatefulSet', otherLabels, differ],
  ['Deployment', { replicas: -1 }, `spec.replicas: Invalid value: -1: ${negative}`],
  ['StatefulSet', { replicas: -1 }, `spec.replicas: Invalid value: -1: ${negative}`],
  [
    'Deployment',
    { selector: { matchLabels: null } },
    'spec.selector: Invalid value: {}: empty selector is invalid for deployment',
  ],
  ['Deployment', { selector: null }, 'spec.selector: Required value', differ.replace('"b"', '"a"')],
  [
    'Deployment',
    { strategy: { type: 'Fast' } },
    'spec.strategy: Unsupported value: {"Type":"Fast","RollingUpdate":null}: supported values: "Recreate", "RollingUpdate"',
  ],
  [
    'Deployment',
    { strategy: { type: 'Recreate', rollingUpdate: {} } },
    "spec.strategy.rollingUpdate: Forbidden: may not be specified when strategy `type` is 'Recreate'",
  ],
  [
    'Deployment',
    { strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: '0%' } } },
    'spec.strategy.rollingUpdate.maxUnavailable: Invalid value: 0: may not be 0 when `maxSurge` is 0',
  ],
  [
    'Deployment',
    { strategy: { rollingUpdate: { maxUnavailable: '150%', maxSurge: 'x' } } },
    "spec.strategy.rollingUpdate.maxSurge: Invalid value: \"x\": a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')",
    'spec.strategy.rollingUpdate.maxUnavailable: Invalid value: "150%": must not be greater than 100%',
  ],
  [
    'Deployment',
    { progressDeadlineSeconds: 5, minReadySeconds: 5 },
    'spec.progressDeadlineSeconds: Invalid value: 5: must be greater than minReadySeconds',
  ],
  [
    'Deployment',
    { template: { spec: { restartPolicy: 'Never', activeDeadlineSeconds: 5 } } },
    'spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"',
    'spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in ReplicaSet is not Supported',
  ],
  [
    'DaemonSet',
    { updateStrategy: { rollingUpdate: { maxUnavailable: 0 } } },
    'spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when maxSurge is 0',
  ],
  [
    'DaemonSet',
    { updateStrategy: { rollingUpdate: { maxSurge: 1 } } },
    'spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set when maxUnavailable is non-zero',
  ],
  [
    'StatefulSet',
    { podManagementPolicy: 'All', updateStrategy: { type: 'OnDelete', rollingUpdate: { partition: 1 } } },
    "spec.podManagementPolicy: Invalid value: \"All\": must be 'OrderedReady' or 'Parallel'",
    'spec.updateStrategy.rollingUpdate: Invalid value: {"Partition":1,"MaxUnavailable":null}: only allowed for updateStrategy \'RollingUpdate\'',
  ],
  [
    'StatefulSet',
    { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Keep' } },
    'spec.persistentVolumeClaimRetentionPolicy.whenScaled: Unsupported value: "Keep": supported values: "Retain", "Delete"',
  ],
];

for (const [kind, spec, ...errors] of cases) {
  t.test(`a ${kind} is refused with ${JSON.stringify(spec)}`, async (t) => {
    t.same(errorsOfNew(kinds[kind], patched(samples[kind], { spec })), errors);
  });
}

t.test('updates cannot change selectors', async (t) => {
  const spec = { selector: { matchLabels: { app: 'b' } }, ...otherLabels };
  const errors = ['spec.selector: Invalid value: {"matchLabels":{"app":"b"}}: field is immutable'];
  t.same(errorsOfUpdate(deployments, deployment, { spec }), errors);
  t.same(errorsOfUpdate(replicaSets, replicaSet, { spec }), errors);
  t.same(errorsOfUpdate(daemonSets, daemonSet, { spec }), errors);
});

t.test('updates can change only a few fields of a stateful set', async (t) => {
  t.same(errorsOfUpdate(statefulSets, statefulSet, { spec: { replicas: 3, minReadySeconds: 1 } }), []);
  t.same(errorsOfUpdate(statefulSets, statefulSet, { spec: { serviceName: 'other' } }), [
    "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
  ]);
});

t.test(
  'a status with negative or contradictory counts, or with a lower collision count, is refused',
  async (t) => {
    const old = { replicas: 1, collisionCount: 2 };
    const next = { replicas: 1, readyReplicas: 2, availableReplicas: 1, collisionCount: 1 };
    const errors = [
      'status.readyReplicas: Invalid value: 2: cannot be greater than status.replicas',
      'status.collisionCount: Invalid value: 1: cannot be decremented',
    ];
    t.same(errorsOfStatus(deployments, deployment, old, next), errors);
    t.same(errorsOfStatus(statefulSets, statefulSet, old, next), errors);
    t.same(errorsOfStatus(replicaSets, replicaSet, {}, { replicas: 2, availableReplicas: 1 }), [
      'status.availableReplicas: Invalid value: 1: cannot be greater than readyReplicas',
    ]);
    t.same(errorsOfStatus(daemonSets, daemonSet, {}, { numberReady: -1 }), [
      `status.numberReady: Invalid value: -1: ${negative}`,
    ]);
  },
);

t.test('a controller revision needs immutable data and a `revision` of at least 0', async (t) => {
  const revision = {
    kind: 'ControllerRevision',
    apiVersion: 'apps/v1',
    metadata: { name: 'r' },
    data: { a: 1 },
    revision: 1,
  };
  t.same(errorsOfNew(controllerRevisions, revision), []);
  t.same(errorsOfNew(controllerRevisions, { ...revision, data: undefined, revision: -1 }), [
    'data: Required value: data is mandatory',
    `revision: Invalid value: -1: ${negative}`,
  ]);
  t.same(errorsOfUpdate(controllerRevisions, revision, { data: { a: 2 } }), [
    'data: Invalid value: {"a":2}: field is immutable',
  ]);
});

t.test(
  'a name that is not a DNS label and a negative revision history limit each cause a warning',
  async (t) => {
    const warned = deployments.warn?.(
      patched(created(deployments, deployment), { metadata: { name: 'a.b' } }),
      null,
    );
    t.match(
      warned?.[0],
      /^metadata\.name: this is used in Pod names and hostnames, .*; a DNS label is recommended: \[must not contain dots\]/,
    );
    const kept = patched(created(statefulSets, statefulSet), { spec: { revisionHistoryLimit: -1 } });
    t.match(statefulSets.warn?.(kept, null).at(-1), /^spec\.revisionHistoryLimit: a negative value/);
  },
);
