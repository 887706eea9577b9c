/** Replica sets. (pkg/apis/apps, pkg/registry/apps/replicaset) Pure. */
import type { ReplicaSet } from '../../../api/schemas/generated/types/api-apps-v1.ts';
import { setPodTemplateDefaults } from '../core/pod-template.ts';
import { kindStrategy } from '../kind.ts';
import { checkAllNotNegative, checkUnchanged } from '../meta/field-checks.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { checkAvailable, checkReplicaStatus } from './replica-status.ts';
import { checkOwnSelector, checkReplicaTemplate, warnOfName, warnOfTemplate } from './templates.ts';

export const replicaSets = kindStrategy<ReplicaSet>({
  countsGenerations: true,
  hasStatus: true,
  setDefaults: (object) =>
    withChanged(object, {
      spec: (spec) => withChanged(withDefaults(spec, { replicas: 1 }), { template: setPodTemplateDefaults }),
    }),
  check: ({ spec }) =>
    spec
      ? [
          ...checkAllNotNegative(spec, 'spec', 'replicas', 'minReadySeconds'),
          // The kube-apiserver says "deployment" in this message, too, although the object is a replica set.
          ...checkOwnSelector(spec.selector, 'empty selector is invalid for deployment'),
          ...checkReplicaTemplate(spec),
        ]
      : [],
  checkUpdate: (next, old) => checkUnchanged(next.spec?.selector, old.spec?.selector, 'spec.selector'),
  checkStatusUpdate: ({ status }) => [
    ...checkReplicaStatus(
      status,
      [
        'replicas',
        'fullyLabeledReplicas',
        'readyReplicas',
        'availableReplicas',
        'observedGeneration',
        'terminatingReplicas',
      ],
      ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'],
    ),
    ...checkAvailable(status, 'cannot be greater than readyReplicas'),
  ],
  warn: (next, old) => [
    ...(old === null ? warnOfName(next.metadata?.name) : []),
    ...warnOfTemplate(next, old),
  ],
});
