/** The annotations of claims whose class or size Trivet chooses (`components/storage/`). Pure. */
import type { ApiObject } from './object-bytes.ts';
import { isSet, objectAt, stringAt } from './read-path.ts';

/**
 * `pending`: the claim was created without a class at a site that may fail over, and gets one soon.
 * `no-room`: it has become local, although it should have been replicated.
 */
export const choiceAnnotation = 'trivet/class-choice';
/** `true`: a replicated volume grows before it is full. The claim's request stays, so nothing drifts. */
export const growAnnotation = 'trivet/grow';

export function withPendingClass(claim: ApiObject): ApiObject {
  const annotations = { ...objectAt(claim.metadata, 'annotations'), [choiceAnnotation]: 'pending' };
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}

export function awaitsClass(claim: unknown): boolean {
  const isPending = stringAt(claim, 'metadata', 'annotations', choiceAnnotation) === 'pending';
  return isPending && !isSet(claim, 'spec', 'storageClassName');
}

export function growsByItself(claim: unknown): boolean {
  return stringAt(claim, 'metadata', 'annotations', growAnnotation) === 'true';
}
