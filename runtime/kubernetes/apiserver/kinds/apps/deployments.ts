/** Deployments. (pkg/apis/apps, pkg/registry/apps/deployment) Pure. */
import type {
  Deployment,
  DeploymentSpec,
  DeploymentStrategy,
  RollingUpdateDeployment,
} from '../../../api/schemas/generated/types/api-apps-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { setPodTemplateDefaults } from '../core/pod-template.ts';
import { forbiddenField, invalidValue, notSupportedGo, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkAllNotNegative, checkUnchanged, isSame, when } from '../meta/field-checks.ts';
import { goStruct } from '../meta/go-syntax.ts';
import { amountOf, checkAtMost100Percent, checkIntOrPercent } from '../meta/int-or-percent.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { keepLabels, withRaisedGeneration } from '../metadata-updates.ts';
import { checkAvailable, checkCollisions, checkReplicaStatus } from './replica-status.ts';
import {
  checkOwnSelector,
  checkReplicaTemplate,
  setStrategyDefaults,
  warnOfName,
  warnOfTemplate,
} from './templates.ts';

export const deployments = kindStrategy<Deployment>({
  countsGenerations: true,
  hasStatus: true,
  resets: { '': ['status'], status: ['spec', 'metadata.labels'] },
  setDefaults: (object) => withChanged(object, { spec: setSpecDefaults }),
  prepareUpdate: (next, old) => withCountedAnnotations(next, old),
  check: ({ spec }) => (spec ? checkSpec(spec) : []),
  checkUpdate: (next, old) => checkUnchanged(next.spec?.selector, old.spec?.selector, 'spec.selector'),
  prepareStatusUpdate: keepLabels,
  checkStatusUpdate: (next, old) => [
    ...checkReplicaStatus(
      next.status,
      [
        'observedGeneration',
        'terminatingReplicas',
        'replicas',
        'updatedReplicas',
        'readyReplicas',
        'availableReplicas',
        'unavailableReplicas',
        'collisionCount',
      ],
      ['updatedReplicas', 'readyReplicas', 'availableReplicas'],
    ),
    ...checkAvailable(next.status, 'cannot be greater than readyReplicas'),
    ...checkCollisions(next.status, old.status),
  ],
  warn: (next, old) => [
    ...(old === null ? warnOfName(next.metadata?.name) : []),
    ...warnOfTemplate(next, old),
  ],
});

function setSpecDefaults(spec: DeploymentSpec): DeploymentSpec {
  const filled = withDefaults<DeploymentSpec>(
    { ...spec, strategy: setStrategyDefaults(spec.strategy, { maxUnavailable: '25%', maxSurge: '25%' }) },
    { replicas: 1, revisionHistoryLimit: 10, progressDeadlineSeconds: 600 },
  );
  return withChanged(filled, { template: setPodTemplateDefaults });
}

/**
 * Raises the generation if the annotations change, because the deployment controller copies them to the
 * replica sets.
 */
function withCountedAnnotations(next: Deployment, old: Deployment): Deployment {
  if (isSame(next.metadata?.annotations ?? {}, old.metadata?.annotations ?? {})) return next;
  return withRaisedGeneration(next, old);
}

function checkSpec(spec: DeploymentSpec): FieldError[] {
  const { progressDeadlineSeconds, minReadySeconds = 0 } = spec;
  const deadline = 'spec.progressDeadlineSeconds';
  const isTooShort =
    typeof progressDeadlineSeconds === 'number' && progressDeadlineSeconds <= minReadySeconds;
  return [
    ...checkAllNotNegative(spec, 'spec', 'replicas'),
    ...checkOwnSelector(spec.selector, 'empty selector is invalid for deployment'),
    ...checkReplicaTemplate(spec),
    ...checkStrategy(spec.strategy ?? {}),
    ...checkAllNotNegative(
      spec,
      'spec',
      'minReadySeconds',
      'revisionHistoryLimit',
      'progressDeadlineSeconds',
    ),
    ...when(
      isTooShort,
      invalidValue(deadline, progressDeadlineSeconds, 'must be greater than minReadySeconds'),
    ),
  ];
}

function checkStrategy(strategy: DeploymentStrategy): FieldError[] {
  const { type = '', rollingUpdate } = strategy;
  const field = 'spec.strategy.rollingUpdate';
  switch (type) {
    case 'Recreate':
      if (!rollingUpdate) return [];
      return [forbiddenField(field, "may not be specified when strategy `type` is 'Recreate'")];
    case 'RollingUpdate':
      if (rollingUpdate) return checkRollingUpdate(rollingUpdate, field);
      return [required(field, 'this should be defaulted and never be nil')];
    default: {
      const shown = goStruct({ Type: type, RollingUpdate: rollingUpdate });
      return [notSupportedGo('spec.strategy', shown, ['Recreate', 'RollingUpdate'])];
    }
  }
}

function checkRollingUpdate(
  { maxUnavailable, maxSurge }: RollingUpdateDeployment,
  field: string,
): FieldError[] {
  const unavailable = `${field}.maxUnavailable`;
  const standsStill = amountOf(maxUnavailable) === 0 && amountOf(maxSurge) === 0;
  const words = 'may not be 0 when `maxSurge` is 0';
  return [
    ...checkIntOrPercent(maxUnavailable, unavailable),
    ...checkIntOrPercent(maxSurge, `${field}.maxSurge`),
    ...when(standsStill, invalidValue(unavailable, maxUnavailable ?? 0, words)),
    ...checkAtMost100Percent(maxUnavailable, unavailable),
  ];
}
