/**
 * Lets an update keep values that only a newer release of Kubernetes refuses. So an object from before the
 * switch can still be changed, scaled and finalized. Pure.
 */
import { oldestRelease, servedRelease, underRelease } from '../../../base/kubernetes-release.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { FieldError } from '../../api/status.ts';

/** Returns the errors of `next`, without those that the stored object has because of the newer rules. */
export function checkRatcheted(
  check: (object: ApiObject) => readonly FieldError[],
  next: ApiObject,
  stored: ApiObject,
): readonly FieldError[] {
  const errors = check(next);
  if (errors.length === 0 || servedRelease() === oldestRelease) return errors;
  const known = check(stored);
  if (known.length === 0) return errors;
  const neverValid = new Set(underRelease(oldestRelease, () => check(stored)).map(({ field }) => field));
  const excused = new Set(known.filter(({ field }) => !neverValid.has(field)).map(identityOf));
  return errors.filter((error) => !excused.has(identityOf(error)));
}

/** The message has the value. The indexes are left out, so that the value may move in its list. */
function identityOf({ field, message }: FieldError): string {
  return `${field.replaceAll(/\[\d+\]/g, '')} ${message}`;
}
