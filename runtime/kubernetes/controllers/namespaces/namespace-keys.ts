/** Helpers for controllers that create an object in every namespace. Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { stringAt } from '../../api/objects/read-path.ts';

/** The key of a namespace is its name. */
export function namespaceKeys({ metadata }: ApiObject): readonly string[] {
  return [metadata.name ?? ''];
}

/** Whether objects can be created in the namespace. False while it is being deleted. */
export function isActive(namespace: ApiObject): boolean {
  return (
    stringAt(namespace, 'status', 'phase') !== 'Terminating' &&
    stringAt(namespace.metadata, 'deletionTimestamp') === ''
  );
}
