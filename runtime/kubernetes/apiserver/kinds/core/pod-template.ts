/**
 * Fills in and checks the pod templates in objects of other kinds, such as deployments, jobs and replication
 * controllers. (pkg/apis/core/validation, ValidatePodTemplateSpec; pkg/api/pod/warnings.go) Pure.
 */
import type { PodTemplateSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { JsonObject } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField } from '../field-errors.ts';
import { when } from '../meta/field-checks.ts';
import { checkAnnotations, checkLabels } from '../meta/label-selector.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { checkPodSpec } from './pods/check-pod-spec.ts';
import { setPodSpecDefaults } from './pods/pod-spec-defaults.ts';
import { warnOfPodSpec } from './pods/pod-warnings.ts';
import { checkPodAnnotations, checkProfilesMatch } from './pods/profile-annotations.ts';

/** Fills in the API's defaults, and removes fields of features that are off. */
export function setPodTemplateDefaults(template: JsonObject): JsonObject {
  const { spec } = template as PodTemplateSpec;
  return withChanged({ ...template, spec: spec ?? { containers: [] } } as PodTemplateSpec, {
    spec: setPodSpecDefaults,
  }) as JsonObject;
}

/** @param field the template's field, for example `spec.template` */
export function checkPodTemplate(template: JsonObject, field: string): readonly FieldError[] {
  const { metadata, spec = { containers: [] } } = template as PodTemplateSpec;
  const annotations = metadata?.annotations ?? {};
  return [
    ...checkLabels(metadata?.labels ?? {}, `${field}.labels`),
    ...checkAnnotations(annotations, `${field}.annotations`),
    ...checkPodAnnotations(annotations, spec, `${field}.annotations`),
    ...checkPodSpec(spec, `${field}.spec`, { isPod: false, podName: null }),
    ...checkProfilesMatch(annotations, spec, `${field}.spec`),
    ...when(
      (spec.ephemeralContainers ?? []).length > 0,
      forbiddenField(`${field}.spec.ephemeralContainers`, 'ephemeral containers not allowed in pod template'),
    ),
  ];
}

/** @param field the template's field, for example `spec.template` */
export function warnOfPodTemplate(template: JsonObject, field: string): readonly string[] {
  const { metadata, spec } = template as PodTemplateSpec;
  return spec === undefined ? [] : warnOfPodSpec(spec, metadata?.annotations ?? {}, field);
}
