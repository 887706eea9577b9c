/**
 * Fills in and checks the pod templates in objects of other kinds, such as deployments, jobs and replication
 * controllers. (pkg/apis/core/validation, ValidatePodTemplateSpec; pkg/api/pod/warnings.go) Pure.
 */
import type { PodTemplate, PodTemplateSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { when } from '../meta/field-checks.ts';
import { checkAnnotations, checkLabels } from '../meta/label-selector.ts';
import { checkPodSpec } from './pods/check-pod-spec.ts';
import { setPodSpecDefaults } from './pods/pod-spec-defaults.ts';
import { warnOfPodSpec } from './pods/pod-warnings.ts';
import { checkPodAnnotations, checkProfilesMatch } from './pods/profile-annotations.ts';

/** Fills in the API's defaults, and removes fields of features that are off. */
export function setPodTemplateDefaults(template: PodTemplateSpec): PodTemplateSpec {
  return { ...template, spec: setPodSpecDefaults(template.spec ?? { containers: [] }) };
}

/** @param field the template's field, for example `spec.template` */
export function checkPodTemplate(
  template: PodTemplateSpec | undefined,
  field: string,
): readonly FieldError[] {
  const { metadata, spec = { containers: [] } } = template ?? {};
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
export function warnOfPodTemplate({ metadata, spec }: PodTemplateSpec, field: string): readonly string[] {
  return spec === undefined ? [] : warnOfPodSpec(spec, metadata?.annotations ?? {}, field);
}

/** Standalone pod templates (the kind `PodTemplate`). (pkg/registry/core/podtemplate) */
export const podTemplates = kindStrategy<PodTemplate>({
  countsGenerations: true,
  setDefaults: (object) => ({ ...object, template: setPodTemplateDefaults(object.template ?? {}) }),
  check: (object) => checkPodTemplate(object.template ?? {}, 'template'),
  warn: (object, old) =>
    old !== null && old.metadata?.generation === object.metadata?.generation
      ? []
      : warnOfPodTemplate(object.template ?? {}, 'template'),
});
