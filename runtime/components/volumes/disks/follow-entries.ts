/** Carries out the steps of `plan-entry.ts`. */

import { existsSync } from '../../../base/host/files.ts';
import type { ApiObject, PodObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { hasEnded } from '../../../kubernetes/client/machinery/pod-state.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import { isDriverDisk } from '../../../kubernetes/controllers/csi/demands.ts';
import { claimOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { isLost, withAnnotations } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { linkVolumeData } from '../../../kubernetes/node/volumes/volume-data.ts';
import {
  factsOf,
  releaseLabel,
  type VolumeLabel,
  writeLabel,
} from '../../../kubernetes/node/volumes/volume-labels.ts';
import { allVolumes, type DiskNode } from './disk-node.ts';
import { claimTitle, type Entry, isInUse } from './entries.ts';
import { isWaiting, type Place, planEntry, stateOf } from './plan-entry.ts';
import { isOpenOffer, outranks, rankOf, withRank, withRevision } from './rank.ts';
import {
  asReleased,
  noClaim,
  offeredAnnotation,
  recordOfCopy,
  volumeOf,
  withNode,
} from './volume-objects.ts';

/** @param known the entry's PersistentVolume as an informer has it */
export async function followEntry(
  node: DiskNode,
  here: Place,
  entry: Entry,
  known: ApiObject | null,
): Promise<void> {
  const { client, podsDirectory } = node;
  let step = planEntry(entry, known, here);
  if (step.kind !== 'none' && step.kind !== 'label')
    step = planEntry(entry, await client.find({ ...allVolumes, name: entry.name }), here);
  // The entry may have gone to the trash since it was listed.
  if (!existsSync(entry.path)) return;
  switch (step.kind) {
    case 'none':
      return;
    case 'mark':
      return writeLabel(entry.path, step.label);
    case 'offer':
      return await offer(node, here, entry, step.label);
    case 'replaceOffer':
      requireUnused(node, entry);
      await client.update<unknown>(
        allVolumes,
        withRank(withNode(step.volume, step.from, node.name), step.label),
      );
      return;
    case 'take':
      return await take(node, entry, step);
    case 'label': {
      const { volume } = step;
      linkVolumeData(podsDirectory, `${entry.folder}/${entry.name}`, entry.path);
      if (entry.label && entry.label.node !== here.node) await removeStrandedPods(node, entry, volume);
      const label = { ...here, volume: factsOf(volume), state: stateOf(volume) };
      writeLabel(entry.path, withRevision(label, entry.label, volume));
      if (isOpenOffer(volume)) await withdrawOlderOffers(node, claimTitle(label.volume.claim));
      return await withdrawLateOffer(node, volume);
    }
  }
}

async function offer(node: DiskNode, here: Place, entry: Entry, label: VolumeLabel): Promise<void> {
  const facts = label.volume;
  const { client, log } = node;
  const title = claimTitle(facts.claim);
  const claim = facts.claim && (await client.find({ ...resources.persistentVolumeClaims, ...facts.claim }));
  const { items: volumes } = await client.list(allVolumes);
  // The node of the other copy, or of a clone, was faster.
  const made = volumes.find(({ metadata }) => metadata.name === entry.name);
  if (made !== undefined) return await followEntry(node, here, entry, made);
  const hasRival = volumes.some(
    (one) =>
      claimTitle(factsOf(one).claim) === title &&
      !(outranks(label, one) && (isOpenOffer(one) || claimOf(one)?.uid === noClaim)),
  );
  if (title === '' || hasRival || !isWaiting(claim, entry.name)) return releaseLabel(entry.path);
  requireUnused(node, entry);
  const record = entry.copy && recordOfCopy(entry.copy, { ...facts, node: node.name, volumes });
  const volume = withRank(volumeOf({ ...facts, name: entry.name }, node.name, record), label);
  await client.create<unknown>(allVolumes, withAnnotations(volume, { [offeredAnnotation]: 'true' }));
  log.info({ volume: entry.name, claim: title }, 'a volume of an earlier cluster is reserved for its PVC');
  await withdrawOlderOffers(node, title);
}

/** If two nodes offer at the same time, at least one sees both offers afterwards. */
async function withdrawOlderOffers({ client }: DiskNode, title: string): Promise<void> {
  const { items } = await client.list(allVolumes);
  const offers = items.filter((one) => isOpenOffer(one) && claimTitle(factsOf(one).claim) === title);
  for (const older of offers.filter((one) => offers.some((other) => outranks(rankOf(other), one))))
    await client.update<unknown>(allVolumes, asReleased(older));
}

/** If the claim has got another volume first, a later claim of its name must not get this one. */
async function withdrawLateOffer({ client }: DiskNode, volume: ApiObject): Promise<void> {
  const { claim, name } = factsOf(volume);
  if (annotationOf(volume, offeredAnnotation) === '') return;
  const settled = withAnnotations(volume, { [offeredAnnotation]: '' });
  if (claim === null || claimOf(volume)?.uid) await client.update<unknown>(allVolumes, settled);
  else if (!isWaiting(await client.find({ ...resources.persistentVolumeClaims, ...claim }), name))
    await client.update<unknown>(allVolumes, asReleased(settled));
}

async function take(
  node: DiskNode,
  entry: Entry,
  { volume, from }: { volume: ApiObject; from: string },
): Promise<void> {
  const { client, members, log } = node;
  if (members === null) return;
  const facts = { volume: factsOf(volume), node: from, clusterName: node.clusterName };
  const label = { lineage: '', state: 'released' as const, ...facts, ...entry.label };
  const isOnline = members.some(({ name, isOnline }) => name === from && isOnline);
  const asked = { name: entry.name, copy: entry.copy?.id ?? null };
  if (isOnline && !isLost(volume) && (await node.call(from, 'volumes.has', asked)))
    return writeLabel(entry.path, { ...label, state: 'superseded' });
  // This is a clone, which was once seen beside its original.
  if (entry.copy !== null && label.state === 'superseded' && label.node === from) return;
  requireUnused(node, entry);
  // The next step finds the stranded pods by this name.
  writeLabel(entry.path, { ...label, node: from });
  await client.update<unknown>(allVolumes, withNode(volume, from, node.name));
  log.info({ volume: entry.name, from }, 'a volume has come to this node with its disk');
}

/** These pods cannot run without the disk, and an offline node would never confirm their end. */
async function removeStrandedPods({ client }: DiskNode, { label }: Entry, volume: ApiObject): Promise<void> {
  const { claim } = factsOf(volume);
  if (claim === null || stateOf(volume) !== 'claimed') return;
  if (recordOf(volume)?.copies.some(({ node }) => node === label?.node)) return;
  const fieldSelector = `spec.nodeName=${label?.node}`;
  const { items } = await client.list({ ...resources.pods, namespace: claim.namespace, fieldSelector });
  for (const pod of items.filter((one) => claimsOf(one).includes(claim.name) && !hasEnded(one))) {
    const { metadata, spec } = pod;
    // A node that is cut off may still write to a driver's disk, and its pod may be the only sign of that.
    const mustConfirm = await hasDriverDisk(client, pod);
    const ownSeconds = Math.min(Number(spec?.terminationGracePeriodSeconds ?? 0), Number.MAX_SAFE_INTEGER);
    const graceSeconds = mustConfirm ? Math.max(1, ownSeconds) : 0;
    const options = { uid: metadata.uid ?? '', graceSeconds };
    await perform(client, { kind: 'remove', ref: refIn(resources.pods, metadata), options });
  }
}

async function hasDriverDisk(client: DiskNode['client'], pod: PodObject): Promise<boolean> {
  const { namespace = '' } = pod.metadata;
  const node = await client.find({
    ...resources.nodes,
    namespace: '',
    name: pod.spec?.nodeName ?? '',
  });
  for (const claimName of claimsOf(pod)) {
    const claim = await client.find({ ...resources.persistentVolumeClaims, namespace, name: claimName });
    const name = claim?.spec?.volumeName;
    if (name && isDriverDisk(await client.find({ ...allVolumes, name }), node)) return true;
  }
  return false;
}

/** Keeps a new pod from writing beside a pod that the node has not ended yet. */
export function requireUnused({ kubeletDirectory, name }: DiskNode, entry: Entry): void {
  if (isInUse(kubeletDirectory, entry))
    throw new Error(`The volume ${entry.name} is still in use on ${name}. Try again when its pod has ended.`);
}
