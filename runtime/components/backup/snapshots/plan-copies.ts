/** Checks that claims can be copied into others, and finds room for the copies. It changes nothing. */

import { randomUUID } from '../../../base/host/random.ts';
import { hasDirectCopies } from '../../../base/previous-version.ts';
import type { ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, splitKey } from '../../../kubernetes/client/object-ref.ts';
import { isBegun, optOutAdvice } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { claimRefOf, findVolumeOf, refusal } from '../claims.ts';
import { planItem } from '../replace/plan-room.ts';
import type { BoundClaim } from '../replace/plan-switch.ts';
import type { Item } from '../replace/replacement.ts';
import { requireSettledMembers } from '../replace/settled-members.ts';
import { planTransfer, requireClass, surveyClaim, surveyRooms } from '../replace/survey.ts';
import { type BackupContext, requireQuorum } from '../site.ts';
import { isManaged, nodeOf } from '../volumes/plan-volumes.ts';

export interface CopyWish {
  readonly source: BoundClaim;
  /** A claim in the same namespace. It need not exist yet. */
  readonly target: ClaimObject;
  /** Default: the node that has the source. */
  readonly node?: string | undefined;
}

/** @param key `NAMESPACE/NAME` */
export async function requireBound(
  { client }: BackupContext,
  key: string,
  remedy = 'see "trivet volumes"',
): Promise<BoundClaim> {
  const claim = await client.find(claimRefOf(splitKey(key)));
  const volume = claim?.status?.phase === 'Bound' ? await findVolumeOf(client, claim) : null;
  if (claim === null || volume === null) throw refusal(`there is no PVC ${key} with a volume: ${remedy}.`);
  return { claim, volume };
}

/** Returns the claims of a release, all of which Trivet must be able to copy. */
export async function requireSources(site: BackupContext, keys: readonly string[]) {
  const sources = await Promise.all(keys.map((key) => requireBound(site, key)));
  const foreign = sources.find(({ volume }) => !isManaged(volume));
  if (foreign === undefined) return sources;
  throw refusal(
    `Trivet cannot copy the volume of ${keyOf(foreign.claim)}. To leave it out, ${optOutAdvice}.`,
  );
}

export function copiesDirectly({ members }: BackupContext, node: string): boolean {
  return hasDirectCopies(members.cluster()?.members.find(({ name }) => name === node) ?? {});
}

/**
 * `repository` is null unless the files must go to another node.
 * @param isHandover such a copy may begin during an update, because losing it costs nothing
 */
export async function planCopies(site: BackupContext, wishes: readonly CopyWish[], isHandover = false) {
  requireQuorum(site);
  if (!isHandover) await requireSettledMembers(site);
  const nodes = wishes.map(({ source }) => requireReadable(site, source));
  const [first = ''] = nodes;
  const outdated = nodes.find((node) => !copiesDirectly(site, node));
  if (isHandover && outdated) throw refusal(`${outdated} cannot make this copy before it is updated.`);
  const rooms = await surveyRooms(site, wishes[0]?.node ?? first);
  const items: Item[] = [];
  let bytes = 0;
  for (const { source, target, ...choice } of wishes) {
    const { storageClassName = '', accessModes = [] } = claimSpecOf(target);
    const storageClass = await requireClass(site, storageClassName, accessModes);
    const content = await surveyClaim(site, source);
    const item = planItem(
      { claim: target, volume: source.volume },
      {
        storageClass,
        content,
        wasReplicated: recordOf(source.volume) !== null,
        node: choice.node ?? requireReadable(site, source),
        disk: undefined,
        preferredDisk: content.disk,
      },
      rooms,
    );
    if (typeof item === 'string') throw refusal(item);
    const oldVolume = target.spec?.volumeName ?? '';
    items.push({ ...item, oldVolume, from: source.claim.metadata.name ?? '' });
    bytes += content.bytes;
  }
  const id = randomUUID();
  const isDirect = outdated === undefined && items.every(({ node }, index) => node === nodes[index]);
  return { id, items, bytes, repository: isDirect ? null : planTransfer(rooms, { id, node: first, bytes }) };
}

/** Returns the node that has the files. */
function requireReadable({ members }: BackupContext, { claim, volume }: BoundClaim): string {
  const key = keyOf(claim);
  if (!isManaged(volume))
    throw refusal(`Trivet has not created the volume of ${key}: use the snapshots of its own storage.`);
  if (claim.metadata.deletionTimestamp !== undefined) throw refusal(`${key} is being deleted.`);
  if (restoreIdOf(claim) !== '') throw refusal(`${key} is being restored: try again afterwards.`);
  if (isBegun(claim)) throw refusal(`${key} is a snapshot that is not finished yet.`);
  const node = nodeOf(volume, members.isOnline) ?? '';
  if (!members.isOnline(node)) throw refusal(`${key} is on ${node}, which is offline: start that machine.`);
  return node;
}
