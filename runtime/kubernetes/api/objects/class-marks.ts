/** The annotations of claims whose class or size Trivet chooses (`components/storage/`). Pure. */
import type { ApiObject, ClaimObject } from './object-bytes.ts';

/**
 * `pending`: the claim was created without a class at a site that may fail over, and gets one soon.
 * `no-room`: it has become local, although it should have been replicated.
 */
export const choiceAnnotation = 'trivet/class-choice';
/** `true`: a replicated volume grows before it is full. The claim's request stays, so nothing drifts. */
export const growAnnotation = 'trivet/grow';

export function withPendingClass(claim: ClaimObject): ApiObject {
  const annotations = { ...claim.metadata.annotations, [choiceAnnotation]: 'pending' };
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}

export function awaitsClass(claim: ClaimObject): boolean {
  const isPending = claim.metadata.annotations?.[choiceAnnotation] === 'pending';
  return isPending && claim.spec?.storageClassName === undefined;
}

export function growsByItself(claim: ClaimObject): boolean {
  return claim.metadata.annotations?.[growAnnotation] === 'true';
}
