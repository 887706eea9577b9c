/**
 * Defaults and checks of `spec.behavior`, which says how fast an autoscaler adds and removes replicas.
 * (pkg/apis/autoscaling/v2/defaults.go, validation) Pure.
 */
import type {
  HorizontalPodAutoscalerBehavior,
  HPAScalingPolicy,
  HPAScalingRules,
} from '../../../api/schemas/generated/types/api-autoscaling-v2.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkNotNegativeQuantity } from '../core/resource-names.ts';
import { invalidValue, required } from '../field-errors.ts';
import { checkOneOf, checkOptionalOneOf, ifSet, inList, when } from '../meta/field-checks.ts';
import { overDefaults } from '../meta/set-defaults.ts';

const maxPeriodSeconds = 1800;
const maxWindowSeconds = 3600;

const percent = { type: 'Percent', value: 100, periodSeconds: 15 };
const defaultScaleUp: HPAScalingRules = {
  stabilizationWindowSeconds: 0,
  selectPolicy: 'Max',
  policies: [{ type: 'Pods', value: 4, periodSeconds: 15 }, percent],
};
/** There is no default for the stabilization window: the controller has a setting for it. */
const defaultScaleDown: HPAScalingRules = { selectPolicy: 'Max', policies: [percent] };

export function setBehaviorDefaults(
  behavior: HorizontalPodAutoscalerBehavior,
): HorizontalPodAutoscalerBehavior {
  return {
    ...behavior,
    scaleUp: overDefaults(behavior.scaleUp, defaultScaleUp),
    scaleDown: overDefaults(behavior.scaleDown, defaultScaleDown),
  };
}

export function checkBehavior(behavior: HorizontalPodAutoscalerBehavior, field: string): FieldError[] {
  return [
    ...(behavior.scaleUp ? checkRules(behavior.scaleUp, `${field}.scaleUp`) : []),
    ...(behavior.scaleDown ? checkRules(behavior.scaleDown, `${field}.scaleDown`) : []),
  ];
}

function checkRules(rules: HPAScalingRules, field: string): FieldError[] {
  const { stabilizationWindowSeconds: seconds, selectPolicy, policies } = rules;
  const window = `${field}.stabilizationWindowSeconds`;
  const count = (policies ?? []).length;
  return [
    ...when((seconds ?? 0) < 0, invalidValue(window, seconds, 'must be greater than or equal to zero')),
    ...when(
      (seconds ?? 0) > maxWindowSeconds,
      invalidValue(window, seconds, `must be less than or equal to ${maxWindowSeconds}`),
    ),
    ...checkOptionalOneOf(selectPolicy, `${field}.selectPolicy`, ['Disabled', 'Max', 'Min']),
    ...when(count === 0, required(`${field}.policies`, 'must specify at least one Policy')),
    ...inList(policies, `${field}.policies`, checkPolicy),
    ...ifSet(rules.tolerance, `${field}.tolerance`, checkNotNegativeQuantity),
  ];
}

function checkPolicy(
  { type = '', value = 0, periodSeconds = 0 }: HPAScalingPolicy,
  field: string,
): FieldError[] {
  const period = `${field}.periodSeconds`;
  return [
    ...checkOneOf(type, `${field}.type`, ['Percent', 'Pods']),
    ...when(value <= 0, invalidValue(`${field}.value`, value, 'must be greater than zero')),
    ...when(periodSeconds <= 0, invalidValue(period, periodSeconds, 'must be greater than zero')),
    ...when(
      periodSeconds > maxPeriodSeconds,
      invalidValue(period, periodSeconds, `must be less than or equal to ${maxPeriodSeconds}`),
    ),
  ];
}
