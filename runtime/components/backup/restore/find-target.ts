/** Checks whether `trivet restore --claim` can restore into a claim now. It changes nothing. */

import type { SavedVolume, SourceFacts } from '../../../cluster/backup/manifest.ts';
import { claimKey, describeSource } from '../../../cluster/backup/manifest.ts';
import type { Destination } from '../../../cluster/backup/methods.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { usableCopies } from '../../storage/arbiter.ts';
import { claimRefOf, findVolumeOf, refusal, requireRestartable } from '../claims.ts';
import type { ClaimChoices } from '../methods.ts';
import type { BoundClaim } from '../replace/plan-switch.ts';
import type { Item } from '../replace/replacement.ts';
import { requireSettledMembers } from '../replace/settled-members.ts';
import { prepareRestore, requireClass, requireReadyNode } from '../replace/survey.ts';
import type { BackupContext } from '../site.ts';
import { requireQuorum } from '../site.ts';
import { isManaged, isRetained, nodeOf } from '../volumes/plan-volumes.ts';

export interface Target {
  readonly namespace: string;
  readonly name: string;
  readonly destination: Destination;
  /** Null if it must be created. */
  readonly claim: ApiObject | null;
  readonly volume: ApiObject | null;
  readonly isLost: boolean;
  /** The new volume, or a clause on why the present files are erased. Null if there are none. */
  readonly plan: Item | string | null;
}

export async function findTarget(
  site: BackupContext,
  { as: [namespace, name], confirm, eraseFirst, ...destination }: ClaimChoices,
  facts: SourceFacts,
  source: SavedVolume,
): Promise<Target> {
  const { client, members } = site;
  const key = claimKey({ namespace, name });
  requireQuorum(site);
  const named = { namespace, name, destination };
  if ((await client.find(refIn(resources.namespaces, { name: namespace }))) === null)
    throw refusal(`the namespace is missing: kubectl create namespace ${namespace}`);
  if (destination.node) await requireReadyNode(site, destination.node);
  if (destination.storageClass) await requireClass(site, destination.storageClass, []);
  const claim = await client.find(claimRefOf(named));
  if (claim === null) return { ...named, claim, volume: null, isLost: false, plan: null };
  const volume = await findVolumeOf(client, claim);
  if (volume !== null && !isManaged(volume))
    throw refusal(`Trivet has not created the volume of ${key}: restore into a new PVC with --as NAME.`);
  const isGone = (node: string) => members.known()?.every((member) => member.name !== node);
  const record = recordOf(volume);
  const isLost =
    claim.status?.phase === 'Lost' ||
    (record !== null && usableCopies(record).every(({ node }) => isGone(node)));
  const node = isLost || volume === null ? undefined : nodeOf(volume, members.isOnline);
  // Around a change of the leader, a running node can count as offline. Nobody should remove it for that.
  if (node !== undefined && !members.isOnline(node))
    throw refusal(
      node === site.nodeName() || members.known() === null
        ? `the cluster has no current report from ${node}: try again.`
        : `${key} is on ${node}, which is offline. If it is gone for good: trivet remove-node ${node} --lose-volumes`,
    );
  await requireRestartable(site, claim);
  const plan = isLost || volume === null ? null : await planFor(site, destination, { claim, volume }, source);
  if (typeof plan === 'string' && !eraseFirst)
    throw refusal(
      `the present files of ${key} cannot be kept: ${plan} To erase them for good before the restore, add --erase-first.`,
    );
  const cluster = site.config().cluster.name;
  if (confirm !== cluster)
    throw refusal(
      `this would restart the pods of ${key}, and replace all of its files by those of ${describeSource(facts)}.${describeFate(plan, volume)} Restore into a new PVC with --as NAME, or confirm: --confirm ${cluster}`,
    );
  return { ...named, claim, volume, isLost, plan };
}

async function planFor(
  site: BackupContext,
  destination: Destination,
  bound: BoundClaim,
  source: SavedVolume,
): Promise<Item | string> {
  const plan = await prepareRestore(site, bound, source, destination);
  if (typeof plan !== 'string') await requireSettledMembers(site);
  else if (destination.node || destination.storageClass) throw refusal(plan);
  return plan;
}

export function describeFate(plan: Target['plan'], volume: ApiObject | null): string {
  if (plan === null) return '';
  if (typeof plan === 'string') return ` The present files would be erased for good, because ${plan}`;
  const fate = isRetained(volume) ? 'stay in their retained volume' : 'go to the trash';
  return ` The present files would ${fate}.`;
}
