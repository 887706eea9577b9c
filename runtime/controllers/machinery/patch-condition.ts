/** Sets a condition in the status of a pod. Pure. */
import type { ApiObject } from '../../apiserver/objects/object-bytes.ts';
import type { PodCondition } from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { refIn, resources } from '../client/places.ts';
import type { Write } from '../client/writes.ts';

/**
 * Returns a patch that sets the condition. The UID in the patch keeps it from changing a newer pod with the
 * same name.
 */
export function conditionPatch({ metadata }: ApiObject, condition: PodCondition, now: string): Write {
  const conditions = [{ ...condition, lastTransitionTime: now }];
  const place = { ...refIn(resources.pods, metadata), subresource: 'status' };
  return {
    kind: 'patch',
    place,
    patch: { kind: 'strategic', body: { metadata: { uid: metadata.uid }, status: { conditions } } },
  };
}
