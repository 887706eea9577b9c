/** Keeps the claims of a StatefulSet's surplus pods until a verdict, and through an undo. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { withField } from '../objects/edit-object.ts';

const policy = ['spec', 'persistentVolumeClaimRetentionPolicy', 'whenScaled'];

export function deletesClaims(object: ApiObject | null): boolean {
  return object?.kind === 'StatefulSet' && stringAt(object, ...policy) === 'Delete';
}

export function retainingClaims(body: ApiObject): ApiObject {
  return deletesClaims(body) ? withField(body, policy, 'Retain') : body;
}
