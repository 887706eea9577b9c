/** Pod disruption budgets. (pkg/apis/policy, pkg/registry/policy/poddisruptionbudget) Pure. */
import { pathSegment } from '../../../api/objects/name-rules.ts';
import type {
  PodDisruptionBudget,
  PodDisruptionBudgetSpec,
} from '../../../api/schemas/generated/types/api-policy-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidShown } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkConditions } from '../meta/conditions.ts';
import { checkAllNotNegative, checkOptionalOneOf, when } from '../meta/field-checks.ts';
import { goStruct } from '../meta/go-syntax.ts';
import { checkAtMost100Percent, checkIntOrPercent } from '../meta/int-or-percent.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';

export const podDisruptionBudgets = kindStrategy<PodDisruptionBudget>({
  name: pathSegment,
  countsGenerations: true,
  hasStatus: true,
  needsVersion: true,
  takesPlainFinalizers: true,
  check: ({ spec }) => checkSpec(spec ?? {}),
  checkStatusUpdate: ({ status }) => [
    ...checkConditions(status?.conditions, 'status.conditions'),
    ...checkAllNotNegative(
      status,
      'status',
      'disruptionsAllowed',
      'currentHealthy',
      'desiredHealthy',
      'expectedPods',
    ),
  ],
});

function checkSpec(spec: PodDisruptionBudgetSpec): FieldError[] {
  const { minAvailable, maxUnavailable, selector, unhealthyPodEvictionPolicy: policy } = spec;
  const isSet = (value: unknown): boolean => value !== undefined && value !== null;
  const both = 'minAvailable and maxUnavailable cannot be both set';
  return [
    ...when(isSet(minAvailable) && isSet(maxUnavailable), invalidShown('spec', showSpec(spec), both)),
    ...checkIntOrPercent(minAvailable, 'spec.minAvailable'),
    ...checkAtMost100Percent(minAvailable, 'spec.minAvailable'),
    ...checkIntOrPercent(maxUnavailable, 'spec.maxUnavailable'),
    ...checkAtMost100Percent(maxUnavailable, 'spec.maxUnavailable'),
    ...checkLabelSelector(selector, 'spec.selector'),
    ...checkOptionalOneOf(policy, 'spec.unhealthyPodEvictionPolicy', ['AlwaysAllow', 'IfHealthyBudget']),
  ];
}

function showSpec(spec: PodDisruptionBudgetSpec): string {
  return goStruct({
    MinAvailable: spec.minAvailable,
    Selector: spec.selector,
    MaxUnavailable: spec.maxUnavailable,
    UnhealthyPodEvictionPolicy: spec.unhealthyPodEvictionPolicy,
  });
}
