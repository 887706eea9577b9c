/** Checks a pod's spec and annotations. (pkg/apis/core/validation, validatePodMetadataAndSpec) Pure. */
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import type { Pod, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { inList } from '../../meta/field-checks.ts';
import { checkImageSpaces } from './check-container.ts';
import { checkPodSpec, checkPodTokens } from './check-pod-spec.ts';
import { checkAnnotationsKept, checkPodAnnotations } from './profile-annotations.ts';

export function podSpecOf(object: ApiObject): PodSpec {
  return (object as unknown as Pod).spec ?? { containers: [] };
}

export function checkPod(object: ApiObject): readonly FieldError[] {
  const spec = podSpecOf(object);
  return [
    ...checkPodAnnotations(annotationsOf(object), spec, 'metadata.annotations'),
    ...checkPodSpec(spec, 'spec', { isPod: true, podName: object.metadata.name ?? '' }),
    ...checkPodTokens(spec, 'spec'),
    ...inList(spec.containers, 'spec.containers', checkImageSpaces),
    ...inList(spec.initContainers, 'spec.initContainers', checkImageSpaces),
  ];
}

export function checkPodAnnotationsKept(next: ApiObject, old: ApiObject): readonly FieldError[] {
  return checkAnnotationsKept(annotationsOf(next), annotationsOf(old), 'metadata.annotations');
}

export function annotationsOf({ metadata }: ApiObject): Readonly<Record<string, string>> {
  return metadata.annotations ?? {};
}
