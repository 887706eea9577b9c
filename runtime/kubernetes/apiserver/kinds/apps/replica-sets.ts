/** Replica sets. (pkg/apis/apps, pkg/registry/apps/replicaset) Pure. */
import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { ReplicaSet } from '../../../api/schemas/generated/types/api-apps-v1.ts';
import { kindStrategy } from '../kind.ts';
import { checkAllNotNegative } from '../meta/field-checks.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { checkAvailable, checkReplicaStatus } from './replica-status.ts';
import {
  checkOwnSelector,
  checkReplicaTemplate,
  checkSelectorKept,
  setTemplateDefaults,
  warnOfName,
  warnOfTemplate,
} from './templates.ts';

export const replicaSets = kindStrategy<ReplicaSet>({
  name: dnsSubdomain,
  countsGenerations: true,
  hasStatus: true,
  setDefaults: (object) =>
    withChanged(object, {
      spec: (spec) => withChanged(withDefaults(spec, { replicas: 1 }), { template: setTemplateDefaults }),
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
  checkUpdate: (next, old) => checkSelectorKept(next.spec, old.spec),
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
