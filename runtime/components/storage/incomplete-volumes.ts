/** Tells the rollout whether a restart could take away the only current copy of a volume. Pure. */
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { recordOf } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { usableCopies } from './arbiter.ts';
import { titleOf } from './volume-object.ts';

/**
 * Returns a full sentence; null if nothing must be waited for. A volume that has no second machine, or no
 * data left, would block all updates for ever, so it does not count.
 */
export function explainIncomplete(
  volumes: readonly ApiObject[],
  members: readonly { readonly name: string }[],
): string | null {
  const waiting = volumes.find((volume) => {
    const record = recordOf(volume);
    const onMembers = record?.copies.filter(({ node }) => members.some(({ name }) => name === node));
    return record !== null && onMembers?.length === 2 && usableCopies(record).length === 1;
  });
  if (waiting === undefined) return null;
  return `The volume ${titleOf(waiting)} has only one current copy, so no machine may restart: see trivet volumes.`;
}
