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

/**
 * Returns the machines whose restart would stop a volume that has a second copy, each with the volume's
 * title.
 */
export function findOnlyCopies(
  volumes: readonly ApiObject[],
  members: readonly { readonly name: string; readonly isOnline: boolean }[],
): ReadonlyMap<string, string> {
  const memberOf = ({ node }: { readonly node: string }) => members.find(({ name }) => name === node);
  return new Map(
    volumes.flatMap((volume) => {
      const record = recordOf(volume);
      if (record?.copies.filter(memberOf).length !== 2) return [];
      const [only, second] = usableCopies(record).filter((copy) => memberOf(copy)?.isOnline);
      return only && !second ? [[only.node, titleOf(volume)] as const] : [];
    }),
  );
}
