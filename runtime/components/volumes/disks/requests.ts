/** Answers an operator's requests about volumes without a claim, on whichever nodes have them. */

import type { ValidParams } from '../../../admin/methods.ts';
import { AdminRefusal } from '../../../admin/server.ts';
import { messageOf } from '../../../base/message-of.ts';
import { within } from '../../../base/within.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { claimOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { isLocalVolume, isLost } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { replacementIdOf, restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { factsOf } from '../../../kubernetes/node/volumes/volume-labels.ts';
import type { Acceptance } from '../../storage/accept.ts';
import type { StoredVolume } from './calls.ts';
import { allVolumes, type DiskNode } from './disk-node.ts';
import { claimTitle } from './entries.ts';
import { giveToClaim } from './give-to-claim.ts';
import { withSpec } from './volume-objects.ts';

export interface StoredAnswer {
  readonly stored: readonly StoredVolume[];
  readonly warnings: readonly string[];
}

const answerMilliseconds = 12_000;

export async function listStored({ members, call }: DiskNode): Promise<StoredAnswer> {
  if (members === null) return { stored: [], warnings: ['Without a quorum, the trash is not listed.'] };
  const warnings: string[] = [];
  const lists = [...new Set(members.map(({ name }) => name))].map(async (name) => {
    const answer = await within(answerMilliseconds, call(name, 'volumes.stored', {})).catch(messageOf);
    if (answer !== null && typeof answer !== 'string') return answer;
    warnings.push(`The trash and the disks of ${name} are not listed: ${answer ?? 'it does not answer.'}`);
    return [];
  });
  return { stored: (await Promise.all(lists)).flat(), warnings };
}

export async function bringBack(
  node: DiskNode,
  { id, claim: named, confirm }: ValidParams<'volumes.bringBack'>,
): Promise<Acceptance> {
  const { client, clusterName: cluster } = node;
  const mayReplace = isConfirmed(cluster, confirm);
  const source = await findSource(node, id);
  const before = 'metadata' in source ? claimTitle(factsOf(source).claim) : source.claim;
  const title = claimTitle(named) || before;
  const [namespace, name] = title.split('/');
  if (!namespace || !name) throw refusal(`The PVC of ${id} is unknown: name one with --as NAMESPACE/PVC.`);
  if ('metadata' in source && isLost(source))
    throw refusal(`No node has the files of ${id}: connect its disk.`);
  const home = await client.find({ ...resources.namespaces, namespace: '', name: namespace });
  if (home === null || home.metadata.deletionTimestamp !== undefined)
    throw refusal(`The namespace ${namespace} is gone: create it, or name another PVC with --as.`);
  const claim = await client.find({ ...resources.persistentVolumeClaims, namespace, name });
  if (restoreIdOf(claim) || replacementIdOf(claim))
    throw refusal(`${title} is being restored or moved: wait, or name another PVC with --as.`);
  const present = claim?.spec?.volumeName ?? '';
  const kept = `Its former volume ${present} stays until you erase it.`;
  if (present !== '' && !mayReplace) {
    const cost = `${title} exists. Its pods are deleted, and it is created again with the data of ${id}.`;
    return { isDone: false, cluster, sentences: [cost, kept, 'To get a second PVC instead, use --as.'] };
  }
  const { name: volume, reclaimPolicy } =
    'metadata' in source ? factsOf(source) : await node.call(source.node, 'volumes.revive', { id });
  await giveToClaim(node, { volume, claim: { namespace, name }, reclaimPolicy, mayReplace });
  const sentences = [`${title} now has the data of ${id}.`, ...(present && present !== volume ? [kept] : [])];
  return { isDone: true, cluster, sentences };
}

/** The id `trash` stands for the trash of all nodes. */
export async function erase(
  node: DiskNode,
  { id, confirm }: ValidParams<'volumes.erase'>,
  operator: string,
): Promise<Acceptance> {
  const { clusterName: cluster } = node;
  const isDone = isConfirmed(cluster, confirm);
  const source = id === 'trash' ? null : await findSource(node, id);
  if (source !== null && 'metadata' in source) return await deleteVolume(node, source, isDone);
  const { stored, warnings } = source ? { stored: [source], warnings: [] } : await listStored(node);
  const chosen = stored.filter(({ trash }) => source !== null || trash !== null);
  for (const [holder, own] of Map.groupBy(isDone ? chosen : [], (one) => one.node))
    await node.call(holder, 'volumes.erase', {
      ids: own.map((one) => one.id),
      record: `a command of ${operator}`,
    });
  const lines = chosen.map(
    (one) =>
      `${one.id} (${one.claim || 'unknown PVC'}, on ${one.node}) ${isDone ? 'is erased' : 'would be erased for good'}.`,
  );
  if (lines.length === 0)
    return { isDone: true, cluster, sentences: ['There is nothing to erase.', ...warnings] };
  return { isDone, cluster, sentences: [...lines, ...warnings] };
}

async function deleteVolume(
  { client, clusterName, trashDays }: DiskNode,
  volume: ApiObject,
  isDone: boolean,
): Promise<Acceptance> {
  if (isDone) {
    await client.update<unknown>(allVolumes, withSpec(volume, { persistentVolumeReclaimPolicy: 'Delete' }));
    await perform(client, removalOf(allVolumes, volume));
  }
  const fate = trashDays === 0 ? 'are erased' : 'go to the trash';
  const sentence = `The PersistentVolume ${volume.metadata.name} ${isDone ? 'is' : 'would be'} deleted. Its files then ${fate}.`;
  return { isDone, cluster: clusterName, sentences: [sentence] };
}

async function findSource(node: DiskNode, id: string): Promise<StoredVolume | ApiObject> {
  const { client, members } = node;
  if (members === null) throw new AdminRefusal('unavailable', 'This needs a quorum: see "trivet status".');
  const volume = await client.find({ ...allVolumes, name: id });
  if (volume === null) {
    const { stored, warnings } = await listStored(node);
    const found = stored.find((one) => one.id === id);
    if (found) return found;
    throw new AdminRefusal(
      'notFound',
      [`No volume has the ID ${id}: see "trivet volumes".`, ...warnings].join(' '),
    );
  }
  const { claim } = factsOf(volume);
  const owner = claim && (await client.find({ ...resources.persistentVolumeClaims, ...claim }));
  if (owner && owner.metadata.uid === claimOf(volume)?.uid)
    throw refusal(`${id} belongs to the PVC ${claimTitle(claim)}.`);
  if (!isLocalVolume(volume) && recordOf(volume) === null)
    throw refusal(`Trivet has not created ${id}: change it with kubectl.`);
  if (volume.metadata.deletionTimestamp !== undefined)
    throw refusal(`${id} is being deleted. When its node has done that, "trivet volumes" shows a new ID.`);
  return volume;
}

export function isConfirmed(clusterName: string, confirm: string | null): boolean {
  if (confirm === null || confirm === clusterName) return confirm !== null;
  throw refusal(`This cluster is named ${clusterName}: confirm with that name. Nothing was changed.`);
}

function refusal(sentence: string): AdminRefusal {
  return new AdminRefusal('refused', sentence);
}
