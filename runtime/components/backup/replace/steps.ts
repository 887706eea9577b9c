/** The steps of a replacement. Each can be repeated, and none before `switch` changes the old volume. */

import { claimKey, type SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { ApiObject, ClaimObject, Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import type { PersistentVolumeClaim } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { leftoverMark, overrunAnnotation } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimOf, reaches } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import {
  isSwitching,
  reboundAnnotation,
  replacementAnnotation,
  replacementIdOf,
  restoreAnnotation,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { volumeNameOf } from '../../storage/leader/plan-claim.ts';
import { backupCalls } from '../calls.ts';
import { claimRefOf, findVolumeOf, placedUsersOf, setPolicy, stopPods, volumeRefOf } from '../claims.ts';
import { accessRef } from '../restore/orders.ts';
import { replaceObjects } from '../restore/stored-changes.ts';
import type { BackupContext } from '../site.ts';
import { hasController, nodeOf } from '../volumes/plan-volumes.ts';
import { planFirstVolume, planSwitch, stagingClaim, whyNotReady } from './plan-switch.ts';
import type { Item, Replacement, Step } from './replacement.ts';
import { cancelled, isCopy, isDirect, stagingRef, stepsOf } from './replacement.ts';

/** Another attempt would fail too. */
export class LastingError extends Error {}
/** A controller or a node has yet to act. */
export class NotYetError extends Error {}

/** Returns its changes to the record. */
type Action = (site: BackupContext, replacement: Replacement) => Promise<Partial<Replacement>>;

export const actions: Readonly<Record<Step | 'release', Action>> = {
  provision,
  precopy: (...words) => copy(...words).then(() => ({})),
  stop,
  copy,
  read,
  fill: async (site, replacement) => {
    for (const [index, { node }] of replacement.items.entries())
      await backupCalls.send(site, node, 'replace.fill', { replacement, index }, site.signal);
    return {};
  },
  switch: switchVolumes,
  release,
};

/** Rejects if the replacement was cancelled, or if pods may have written since they were stopped. */
export async function readClaims(
  { client }: BackupContext,
  { id, kind, items, step }: Replacement,
): Promise<readonly Typed<PersistentVolumeClaim>[]> {
  const steps: readonly string[] = stepsOf[kind];
  const claims = [];
  for (const item of items) {
    const claim = await client.find(claimRefOf(item));
    const hasEscaped = steps.slice(0, steps.indexOf(step)).includes('stop') && !isSwitching(claim);
    if (
      claim === null ||
      replacementIdOf(claim) !== id ||
      hasEscaped ||
      claim.metadata.deletionTimestamp !== undefined
    )
      throw new LastingError(cancelled);
    claims.push(claim);
  }
  return claims;
}

async function provision(site: BackupContext, replacement: Replacement) {
  const { client } = site;
  for (const [index, claim] of (await readClaims(site, replacement)).entries()) {
    const ref = stagingRef(replacement.id, index);
    const staging =
      (await client.find(ref)) ??
      (await client.create(resources.persistentVolumeClaims, stagingClaim(replacement, index, claim)));
    const { node } = replacement.items[index]!;
    if (staging.status?.phase !== 'Bound')
      throw new NotYetError(
        `The new volume was not created: "kubectl -n ${ref.namespace} get events" says why.`,
      );
    const volume = await client.get(volumeRefOf(staging));
    if (volume.metadata.name !== volumeNameOf(staging) || !isOn(volume, node))
      throw new LastingError(`${node} has not got the new volume: free some space there, and try again.`);
    // An older datastore must not delete a volume that has become the claim's by then.
    await setPolicy(client, volumeRefOf(staging), 'Retain');
    // The source of a copy stays, so a copy that is given up needs no place in the trash.
    if (replacement.items[index]!.from !== undefined)
      await annotate(client, volumeRefOf(staging), leftoverMark('copy', staging.metadata.uid));
  }
  return {};
}

async function copy(site: BackupContext, replacement: Replacement) {
  const items = [];
  for (const [index, claim] of (await readClaims(site, replacement)).entries()) {
    const node = nodeOf(await site.client.get(volumeRefOf(claim)), site.members.isOnline) ?? '';
    const source = await backupCalls.send(site, node, 'replace.copy', { replacement, index }, site.signal);
    items.push({ ...replacement.items[index]!, source });
  }
  return { items };
}

/** The claims of one namespace and node are copied at the same instant. */
async function read(site: BackupContext, replacement: Replacement) {
  const sources = [];
  for (const item of replacement.items) {
    const { claim, volume } = await readSource(site, item);
    const node = nodeOf(volume, site.members.isOnline) ?? '';
    if (isDirect(replacement) && node !== item.node && (recordOf(volume)?.writer ?? !isOn(volume, item.node)))
      throw new LastingError(`The PVC ${keyOf(claim)} has moved to ${node}: try again.`);
    sources.push({ claim, namespace: item.namespace, node: isDirect(replacement) ? item.node : node });
  }
  const saved = new Map<string, SavedVolume>();
  for (const group of Map.groupBy(sources, ({ node, namespace }) => `${node}/${namespace}`).values()) {
    const job = { replacement, claims: group.map(({ claim }) => claim) };
    for (const source of await backupCalls.send(site, group[0]!.node, 'replace.read', job, site.signal)) {
      if (source.consistency === 'torn')
        throw new LastingError(
          `The pods of ${claimKey(source)} restarted, or changed more than can be copied while they are frozen. Stop them for the copy, or raise the setting addons.backup.freezeSeconds. While the PVC has the annotation ${overrunAnnotation}, only a command freezes them again.`,
        );
      saved.set(claimKey(source), source);
    }
  }
  return {
    items: replacement.items.map((item) => ({
      ...item,
      source: saved.get(`${item.namespace}/${item.from}`)!,
    })),
  };
}

async function readSource({ client }: BackupContext, { namespace, from }: Item) {
  const claim = await client.find(claimRefOf({ namespace, name: from }));
  const volume = claim && (await findVolumeOf(client, claim));
  if (claim === null || volume === null) throw new LastingError(`The PVC ${namespace}/${from} is gone.`);
  return { claim, volume };
}

async function stop(site: BackupContext, replacement: Replacement) {
  const claims = await readClaims(site, replacement);
  for (const claim of claims)
    await annotate(site.client, claimRefOf(claim.metadata), { [restoreAnnotation]: replacement.id }, claim);
  const pods = (await Promise.all(claims.map((claim) => placedUsersOf(site, claim)))).flat();
  const bare = pods.find((pod) => !hasController(pod));
  if (bare !== undefined)
    throw new LastingError(`No controller would replace the pod ${keyOf(bare)}: delete it, and try again.`);
  await stopPods(site, pods);
  return { stopped: pods.map(({ metadata }) => metadata.uid ?? '') };
}

async function switchVolumes(site: BackupContext, replacement: Replacement) {
  const { client, store } = site;
  const bound = async (claim: ClaimObject) => ({
    claim,
    volume: await client.get(volumeRefOf(claim)),
  });
  const objects = [];
  for (const [index, claim] of (await readClaims(site, replacement)).entries()) {
    const { oldVolume, storageClass: name } = replacement.items[index]!;
    if ((claim.spec?.volumeName ?? '') !== oldVolume) return {};
    const old = isCopy(replacement) ? null : await bound(claim);
    const next = await bound(await client.get(stagingRef(replacement.id, index)));
    const reason = whyNotReady(old?.volume ?? null, next);
    if (reason !== null) throw new NotYetError(reason);
    if (old !== null) objects.push(...planSwitch(replacement, old, next));
    else {
      const { reclaimPolicy = 'Delete' } = await client.get(refIn(resources.storageClasses, { name }));
      objects.push(...planFirstVolume(replacement, index, claim, next, reclaimPolicy));
    }
  }
  if (!(await replaceObjects(store, objects))) throw new NotYetError('The PVC keeps changing.');
  return {};
}

/** The claims themselves tell whether the switch has happened, because its answer may have been lost. */
async function release(
  site: BackupContext,
  { id, items, clusterId, problem }: Replacement,
): Promise<Partial<Replacement>> {
  const { client } = site;
  let isDone = true;
  for (const [index, item] of items.entries()) {
    const claim = await client.find(claimRefOf(item));
    const isSwitched =
      claim !== null &&
      annotationOf(claim, reboundAnnotation) !== '' &&
      (claim.spec?.volumeName ?? '') !== item.oldVolume;
    isDone &&= isSwitched;
    if (claim !== null && [replacementIdOf(claim), restoreIdOf(claim)].includes(id)) {
      if (isSwitched) await removeMisplacedPods(site, claim);
      await unmark(site, claim, id);
    }
    const staging = await client.find(stagingRef(id, index));
    if (staging === null) continue;
    const volume = await client.find(refIn(resources.persistentVolumes, { name: volumeNameOf(staging) }));
    if (
      volume !== null &&
      claimOf(volume)?.uid === staging.metadata.uid &&
      clusterId === site.credentials().clusterId
    )
      await setPolicy(client, refIn(resources.persistentVolumes, volume.metadata), 'Delete');
    await perform(client, removalOf(resources.persistentVolumeClaims, staging));
  }
  await perform(client, { kind: 'remove', ref: accessRef(id) });
  return isDone ? { step: 'done' } : { step: 'failed', problem };
}

/** The scheduler may have placed a pod before it saw the claim's mark. */
async function removeMisplacedPods(site: BackupContext, claim: ClaimObject): Promise<void> {
  const volume = await site.client.get(volumeRefOf(claim));
  for (const pod of await placedUsersOf(site, claim))
    if (hasController(pod) && !isOn(volume, pod.spec?.nodeName ?? ''))
      await perform(site.client, removalOf(resources.pods, pod));
}

export function unmark({ client }: BackupContext, claim: ClaimObject, id: string): Promise<void> {
  const own = [replacementAnnotation, restoreAnnotation].filter((name) => annotationOf(claim, name) === id);
  const marks = Object.fromEntries(own.map((name) => [name, null]));
  return annotate(client, claimRefOf(claim.metadata), marks, claim);
}

function isOn(volume: ApiObject, name: string): boolean {
  return reaches({ name, labels: { 'kubernetes.io/hostname': name } }, volume);
}
