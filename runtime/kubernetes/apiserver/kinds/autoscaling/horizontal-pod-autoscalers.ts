/**
 * Horizontal pod autoscalers. Objects of v1 are converted to v2 before they are checked.
 * (pkg/apis/autoscaling, pkg/registry/autoscaling) Pure.
 */
import { pathSegment } from '../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type {
  CrossVersionObjectReference,
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerSpec,
} from '../../../api/schemas/generated/types/api-autoscaling-v2.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkAllNotNegative, checkFilledName, when } from '../meta/field-checks.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { checkBehavior, setBehaviorDefaults } from './behavior.ts';
import { checkMetrics } from './check-metrics.ts';
import { autoscalerToV2, cpuMetric, defaultCpuPercent } from './convert.ts';

const v1 = 'autoscaling/v1';

export const horizontalPodAutoscalers = kindStrategy<ApiObject>({
  hasStatus: true,
  setDefaults: (object) =>
    withChanged(object as HorizontalPodAutoscaler, {
      spec: object.apiVersion === v1 ? setReplicasDefaults : setSpecDefaults,
    }) as ApiObject,
  check: (object) => {
    const { spec } = asV2(object);
    return spec ? checkSpec(spec) : [];
  },
  checkStatusUpdate: (object) =>
    checkAllNotNegative(asV2(object).status, 'status', 'currentReplicas', 'desiredReplicas'),
});

function asV2(object: ApiObject): HorizontalPodAutoscaler {
  return (object.apiVersion === v1 ? autoscalerToV2(object) : object) as HorizontalPodAutoscaler;
}

function setReplicasDefaults(spec: HorizontalPodAutoscalerSpec): HorizontalPodAutoscalerSpec {
  return withDefaults(spec, { minReplicas: 1 });
}

function setSpecDefaults(spec: HorizontalPodAutoscalerSpec): HorizontalPodAutoscalerSpec {
  const hasMetrics = (spec.metrics ?? []).length > 0;
  const filled = {
    ...setReplicasDefaults(spec),
    ...(hasMetrics ? {} : { metrics: [cpuMetric(defaultCpuPercent)] }),
  };
  return withChanged(filled, { behavior: setBehaviorDefaults });
}

function checkSpec(spec: HorizontalPodAutoscalerSpec): FieldError[] {
  const { minReplicas: least, maxReplicas: most = 0 } = spec;
  const hasLeast = least !== undefined && least !== null;
  const field = 'spec.maxReplicas';
  return [
    ...when(
      hasLeast && least < 1,
      invalidValue('spec.minReplicas', least, 'must be greater than or equal to 1'),
    ),
    ...when(most < 1, invalidValue(field, most, 'must be greater than 0')),
    ...when(
      hasLeast && most < least,
      invalidValue(field, most, 'must be greater than or equal to `minReplicas`'),
    ),
    ...checkReference(spec.scaleTargetRef ?? {}, 'spec.scaleTargetRef'),
    ...checkMetrics(spec.metrics ?? [], least, 'spec.metrics'),
    ...(spec.behavior ? checkBehavior(spec.behavior, 'spec.behavior') : []),
  ];
}

function checkReference(
  { kind, name, apiVersion = '' }: Partial<CrossVersionObjectReference>,
  field: string,
): FieldError[] {
  const form = kind === 'ReplicationController' ? /^[^/]*(\/[^/]*)?$/ : /^[^/]+\/[^/]*$/;
  return [
    ...when(
      !form.test(apiVersion),
      invalidValue(`${field}.apiVersion`, apiVersion, 'apiVersion must specify API group'),
    ),
    ...checkFilledName(pathSegment, kind, `${field}.kind`),
    ...checkFilledName(pathSegment, name, `${field}.name`),
  ];
}
