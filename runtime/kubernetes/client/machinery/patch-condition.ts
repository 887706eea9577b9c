/** Sets a condition in the status of a pod. Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { PodCondition } from '../../api/schemas/generated/types/api-core-v1.ts';
import { refIn, resources } from '../object-ref.ts';
import type { Write } from '../writes.ts';

/**
 * Returns a patch that sets the condition. The UID in the patch keeps it from changing a newer pod with the
 * same name.
 */
export function conditionPatch({ metadata }: ApiObject, condition: PodCondition, now: string): Write {
  const conditions = [{ ...condition, lastTransitionTime: now }];
  const ref = { ...refIn(resources.pods, metadata), subresource: 'status' };
  return {
    kind: 'patch',
    ref,
    patch: { kind: 'strategic', body: { metadata: { uid: metadata.uid }, status: { conditions } } },
  };
}
