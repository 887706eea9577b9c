/** Helpers for controllers that create an object in every namespace. Pure. */
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import type { Namespace } from '../../api/schemas/generated/types/api-core-v1.ts';

/** Whether objects can be created in the namespace. False while it is being deleted. */
export function isActive(namespace: ObjectLike<Namespace>): boolean {
  return namespace.status?.phase !== 'Terminating' && !namespace.metadata.deletionTimestamp;
}
