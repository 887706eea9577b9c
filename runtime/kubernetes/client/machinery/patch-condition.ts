/** Patches for the status of a pod. Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { PodCondition } from '../../api/schemas/generated/types/api-core-v1.ts';
import { refIn, resources } from '../object-ref.ts';
import type { Write } from '../writes.ts';

export function conditionPatch(pod: ApiObject, condition: PodCondition, now: string): Write {
  return podStatusPatch(pod, { conditions: [{ ...condition, lastTransitionTime: now }] });
}

/** The UID in the patch keeps it from changing a newer pod with the same name. */
export function podStatusPatch({ metadata }: ApiObject, status: object): Write {
  const ref = { ...refIn(resources.pods, metadata), subresource: 'status' };
  const body = { metadata: { uid: metadata.uid }, status };
  return { kind: 'patch', ref, patch: { kind: 'strategic', body } };
}
