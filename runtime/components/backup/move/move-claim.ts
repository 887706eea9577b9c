/**
 * Answers `trivet volumes move`. The files travel through a temporary repository in the cluster, and
 * `../replace/` does the work.
 */

import type { ValidParams } from '../../../admin/methods.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { claimKey, megabytes } from '../../../cluster/backup/manifest.ts';
import type { Destination } from '../../../cluster/backup/methods.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { nodeOfVolume } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { claimRefOf, refusal, requireRestartable, volumeRefOf } from '../claims.ts';
import { planItem, type Room } from '../replace/plan-room.ts';
import type { BoundClaim } from '../replace/plan-switch.ts';
import type { Caller } from '../replace/replace-volumes.ts';
import { replaceVolumes } from '../replace/replace-volumes.ts';
import { requireSettledMembers } from '../replace/settled-members.ts';
import { findCompanions, planTransfer, requireClass, surveyClaim, surveyRooms } from '../replace/survey.ts';
import type { BackupContext } from '../site.ts';
import { requireQuorum } from '../site.ts';
import { isManaged, nodeOf } from '../volumes/plan-volumes.ts';

export async function moveClaim(
  site: BackupContext,
  { claim: [namespace, name], ...destination }: ValidParams<'volumes.move'>,
  caller: Caller,
): Promise<{ notes: readonly string[] }> {
  requireQuorum(site);
  await requireSettledMembers(site);
  const claim = await site.client.find(claimRefOf({ namespace, name }));
  if (claim?.status?.phase !== 'Bound')
    throw refusal(`there is no PVC ${namespace}/${name} with a volume: see "trivet volumes".`);
  const first = { claim, volume: await site.client.get(volumeRefOf(claim)) };
  const from = await requireMovable(site, first);
  const { node = from } = destination;
  const companions = await findCompanions(site, claim, node);
  const rooms = await surveyRooms(site, node);
  const plans = [await planMove(site, first, { ...destination, node }, rooms)];
  for (const bound of companions) {
    await requireMovable(site, bound);
    plans.push(
      await planMove(
        site,
        bound,
        { node, disk: recordOf(bound.volume) ? undefined : destination.disk },
        rooms,
      ),
    );
  }
  const bytes = plans.reduce((sum, plan) => sum + plan.bytes, 0);
  const [id, items] = [randomUUID(), plans.map(({ item }) => item)];
  const repository = planTransfer(rooms, { id, node, bytes });
  caller.emit({
    text: `Moving ${items.map(claimKey).join(', ')} (${megabytes(bytes)}) to ${node}. This continues if you leave.`,
  });
  const notes = await replaceVolumes(site, { id, kind: 'move', items }, repository, caller);
  return {
    notes: [
      ...companions.map((one) => `${keyOf(one.claim)} has moved too, because a pod needs both.`),
      ...notes,
    ],
  };
}

/** Returns the node that has the files. */
async function requireMovable(site: BackupContext, { claim, volume }: BoundClaim): Promise<string> {
  const key = keyOf(claim);
  if (!isManaged(volume))
    throw refusal(`Trivet has not created the volume of ${key}: copy its files with a pod.`);
  await requireRestartable(site, claim);
  if (restoreIdOf(claim) !== '') throw refusal(`${key} is being restored: try again afterwards.`);
  if (controllerOf(claim)?.kind === 'Pod') throw refusal(`${key} ends with its pod: move the pod instead.`);
  const node = nodeOf(volume, site.members.isOnline) ?? '';
  if (site.members.isOnline(node)) return node;
  throw refusal(
    `${key} is on ${node}, which is offline: start that machine, or use "trivet restore --claim".`,
  );
}

async function planMove(
  site: BackupContext,
  bound: BoundClaim,
  to: Destination & { readonly node: string },
  rooms: readonly Room[],
) {
  const { storageClassName = '', accessModes = [] } = claimSpecOf(bound.claim);
  const { node, disk, storageClass: name = storageClassName } = to;
  const storageClass = await requireClass(site, name, accessModes);
  const content = await surveyClaim(site, bound);
  const wasReplicated = recordOf(bound.volume) !== null;
  const isThere =
    !wasReplicated && nodeOfVolume(bound.volume) === node && (disk ?? content.disk) === content.disk;
  if (isThere && name === storageClassName)
    throw refusal(
      `${keyOf(bound.claim)} already has the class ${name}, on the disk "${content.disk}" of ${node}.`,
    );
  const item = planItem(bound, { storageClass, content, wasReplicated, node, disk }, rooms);
  if (typeof item === 'string') throw refusal(item);
  return { item, bytes: content.bytes };
}
