/** Binds a volume that has no claim to the claim that an operator has named. */
import { AdminRefusal } from '../../../admin/server.ts';
import { pause } from '../../../base/clock.ts';
import type { ApiObject, ClaimObject, VolumeObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { claimOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { withAnnotations } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { factsOf } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { allVolumes, type DiskNode } from './disk-node.ts';
import { claimTitle } from './entries.ts';
import { asReleased, offeredAnnotation, referenceTo, withSpec } from './volume-objects.ts';

export interface Gift {
  readonly volume: string;
  readonly claim: { readonly namespace: string; readonly name: string };
  /** The policy that the volume gets when it is bound. */
  readonly reclaimPolicy: string;
  /** Whether a claim that has another volume is created anew. */
  readonly mayReplace: boolean;
}

const claims = resources.persistentVolumeClaims;
const pollMilliseconds = 250;
const limitMilliseconds = 120_000;

/** Every step can be repeated, and none can cost data: a displaced volume gets the policy `Retain` first. */
export async function giveToClaim(node: DiskNode, gift: Gift): Promise<void> {
  const { client, clock, signal } = node;
  let former: ClaimObject | null = null;
  for (const end = clock.now() + limitMilliseconds; clock.now() < end && !signal.aborted;) {
    try {
      const claim = await client.find({ ...claims, ...gift.claim });
      former ??= claim;
      if (await takeStep(node, gift, claim, former)) return;
    } catch (error) {
      const usual = ['Conflict', 'AlreadyExists', 'ServiceUnavailable'];
      if (!(error instanceof ApiError) || !usual.includes(error.reason)) throw error;
    }
    await pause(clock, pollMilliseconds, signal);
  }
  throw unfinished(gift, 'The PVC is not bound yet. Perhaps one of its pods does not end');
}

/** Returns true when the claim is bound. */
async function takeStep(
  node: DiskNode,
  gift: Gift,
  claim: ClaimObject | null,
  former: ClaimObject | null,
): Promise<boolean> {
  const { client } = node;
  const volume = await client.get({ ...allVolumes, name: gift.volume });
  const uid = claimOf(volume)?.uid;
  const title = claimTitle(gift.claim);
  const present = claim?.spec?.volumeName ?? '';
  const isEnding = claim?.metadata.deletionTimestamp !== undefined;
  const isOther = present !== '' && present !== gift.volume;
  if (claim !== null && uid === claim.metadata.uid && !isOther && !isEnding) {
    if (claim.status?.phase !== 'Bound') return false;
    await client.update<unknown>(
      allVolumes,
      withSpec(volume, { persistentVolumeReclaimPolicy: gift.reclaimPolicy }),
    );
    return true;
  }
  if (isOther && !gift.mayReplace) throw unfinished(gift, `${title} has just got another volume`);
  // Without this limit, manifests that name another volume would lose their claim again and again.
  if (isOther && claim?.metadata.uid !== former?.metadata.uid && (former?.spec?.volumeName ?? '') === present)
    throw unfinished(gift, `${title} names the volume ${present}: remove its spec.volumeName`);
  if (uid || claimTitle(factsOf(volume).claim) !== title) {
    if (volume.status?.phase === 'Bound' && claimTitle(factsOf(volume).claim) !== title)
      throw new AdminRefusal('refused', `Another PVC has just got the volume ${gift.volume}.`);
    const spec = { claimRef: referenceTo(gift.claim), persistentVolumeReclaimPolicy: 'Retain' };
    await client.update<unknown>(
      allVolumes,
      withAnnotations(withSpec(volume, spec), { [offeredAnnotation]: '' }),
    );
  }
  await retainRivals(node, gift, claim);
  if (claim === null) await client.create<unknown>(claims, newClaim(gift, volume, former));
  else if (isOther || isEnding) await removeClaim(node, claim);
  return false;
}

/** Keeps the claim's present volume, and ends other reservations for its name. */
async function retainRivals({ client }: DiskNode, gift: Gift, claim: ClaimObject | null): Promise<void> {
  for (const rival of (await client.list(allVolumes)).items) {
    const facts = factsOf(rival);
    if (facts.name === gift.volume || claimTitle(facts.claim) !== claimTitle(gift.claim)) continue;
    const uid = claimOf(rival)?.uid;
    if (!uid) await client.update<unknown>(allVolumes, asReleased(rival));
    else if (uid === claim?.metadata.uid && facts.reclaimPolicy !== 'Retain')
      await client.update<unknown>(allVolumes, withSpec(rival, { persistentVolumeReclaimPolicy: 'Retain' }));
  }
}

async function removeClaim({ client }: DiskNode, claim: ClaimObject): Promise<void> {
  const { namespace = '', name = '' } = claim.metadata;
  if (claim.metadata.deletionTimestamp === undefined) await perform(client, removalOf(claims, claim));
  for (const pod of (await client.list({ ...resources.pods, namespace })).items)
    if (claimsOf(pod).includes(name) && pod.spec?.nodeName && pod.metadata.deletionTimestamp === undefined)
      await perform(client, removalOf(resources.pods, pod));
}

/** The claim keeps its spec, which its manifest could not change back. */
function newClaim({ claim }: Gift, volume: VolumeObject, former: ClaimObject | null): ApiObject {
  const { accessModes, storageClass, capacity } = factsOf(volume);
  const fitting = {
    accessModes,
    storageClassName: storageClass,
    resources: { requests: { storage: capacity } },
  };
  const { volumeName: _, ...spec } = former?.spec ?? {};
  const { labels, ownerReferences } = former?.metadata ?? {};
  const annotations = Object.entries(former?.metadata.annotations ?? {}).filter(
    ([key]) => !/^(pv|volume|volume\.beta)\.kubernetes\.io\/|^trivet\/restore/.test(key),
  );
  const metadata = { ...claim, labels, ownerReferences, annotations: Object.fromEntries(annotations) };
  return {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata,
    spec: former ? spec : fitting,
  } as ApiObject;
}

function unfinished({ volume, claim }: Gift, why: string): AdminRefusal {
  return new AdminRefusal(
    'unfinished',
    `${why}. The data is safe. To go on: trivet volumes bring-back ${volume} --as ${claimTitle(claim)}`,
  );
}
