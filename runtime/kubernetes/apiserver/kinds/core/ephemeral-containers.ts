/**
 * `pods/ephemeralcontainers` adds containers to a running pod. Ephemeral containers cannot be changed or
 * removed. (pkg/registry/core/pod/strategy.go, ValidatePodEphemeralContainersUpdate) Pure.
 */

import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { isSameJson, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import type { Part } from '../../handlers/served-kind.ts';
import { forbiddenField } from '../field-errors.ts';
import { describeChanges } from '../meta/changes.ts';
import { annotationsOf, checkPod, checkPodAnnotationsKept, podSpecOf } from './pods/check-pod.ts';
import { mirrorAnnotation } from './pods/profile-annotations.ts';

export const ephemeralContainers: Part = {
  writesOnly: ['spec.ephemeralContainers'],
  /** Returns the old pod with the ephemeral containers that the client has sent. */
  take: (sent, old) => {
    const { ephemeralContainers: containers } = podSpecOf(sent);
    const { ephemeralContainers: _, ...spec } = podSpecOf(old);
    return {
      ...old,
      spec: { ...spec, ...(containers === undefined ? {} : { ephemeralContainers: containers }) },
    };
  },
  check: (next, old) =>
    Object.hasOwn(annotationsOf(old), mirrorAnnotation)
      ? [forbiddenField('[]', 'static pods do not support ephemeral containers')]
      : [...checkPod(next), ...checkPodAnnotationsKept(next, old), ...checkKept(next, old)],
};

/**
 * Checks that no existing ephemeral container is changed or removed. Containers are compared by name, because
 * a patch can change their order.
 */
function checkKept(next: ApiObject, old: ApiObject): readonly FieldError[] {
  const field = 'spec.ephemeralContainers';
  const after = new Map((podSpecOf(next).ephemeralContainers ?? []).map((one) => [one.name, one]));
  return (podSpecOf(old).ephemeralContainers ?? []).flatMap((container) => {
    const other = after.get(container.name);
    const what = `existing ephemeral containers ${JSON.stringify(container.name)} may not be`;
    if (other === undefined) return [forbiddenField(field, `${what} removed\n`)];
    if (isSameJson(container as unknown as JsonValue, other as unknown as JsonValue)) return [];
    return [forbiddenField(field, `${what} changed\n${describeChanges(container, other)}`)];
  });
}
