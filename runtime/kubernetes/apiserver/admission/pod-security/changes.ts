/**
 * Decides whether an updated pod must be checked again, because it may now violate the level of its
 * namespace. (k8s.io/pod-security-admission/admission) Pure.
 */
import { dockerAnnotation } from '../../../api/docker-rules.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { listAt, objectAt, stringAt } from '../../../api/objects/read-path.ts';
import { seccompOfPod, seccompPrefix } from '../../kinds/core/pods/profile-annotations.ts';

export function isSignificantChange(next: ApiObject, old: ApiObject): boolean {
  const changesAnnotation = (key: string): boolean => annotation(next, key) !== annotation(old, key);
  if (changesAnnotation(seccompOfPod) || changesAnnotation(dockerAnnotation)) return true;
  const changesContainer = (container: unknown, last: unknown): boolean =>
    stringAt(container, 'image') !== stringAt(last, 'image') ||
    changesAnnotation(`${seccompPrefix}${stringAt(container, 'name')}`);
  for (const list of ['containers', 'initContainers']) {
    const [after, before] = [listAt(next, 'spec', list), listAt(old, 'spec', list)];
    if (after.length !== before.length) return true;
    if (after.some((container, index) => changesContainer(container, before[index]))) return true;
  }
  const debuggers = listAt(old, 'spec', 'ephemeralContainers');
  return listAt(next, 'spec', 'ephemeralContainers').some((container) => {
    const last = debuggers.find((one) => stringAt(one, 'name') === stringAt(container, 'name'));
    return last === undefined || changesContainer(container, last);
  });
}

function annotation(object: ApiObject, key: string): unknown {
  return objectAt(object, 'metadata', 'annotations')[key];
}
