/** Reads and checks what the plan of a replacement needs. It changes nothing. */

import { randomBytes } from '../../../base/host/random.ts';
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import { megabytes } from '../../../cluster/backup/manifest.ts';
import type { Destination } from '../../../cluster/backup/methods.ts';
import { type Repository, repositorySchema } from '../../../cluster/backup/repository.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { hasCondition } from '../../../kubernetes/api/objects/object-state.ts';
import type { StorageClass } from '../../../kubernetes/api/schemas/generated/types/api-storage-v1.ts';
import { keyOf, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { fitOf } from '../../../kubernetes/controllers/daemon-sets/node-fit.ts';
import { claimSpecOf, reaches } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { whyRefused } from '../../storage/leader/plan-claim.ts';
import { offerOf } from '../../storage/offer.ts';
import { backupCalls } from '../calls.ts';
import { claimRefOf, findVolumeOf, refusal, usersOf } from '../claims.ts';
import { findClass, isReplicating } from '../restore/plan-size.ts';
import type { BackupContext } from '../site.ts';
import { transferRoot } from '../stores/transfers.ts';
import { nodeOf } from '../volumes/plan-volumes.ts';
import type { surveyVolume } from './node-jobs.ts';
import type { Room } from './plan-room.ts';
import { planItem, take } from './plan-room.ts';
import type { BoundClaim } from './plan-switch.ts';
import type { Item } from './replacement.ts';

export async function requireReadyNode({ client }: BackupContext, name: string): Promise<ApiObject> {
  const node = await client.find(refIn(resources.nodes, { name }));
  if (node !== null && hasCondition(node, 'Ready')) return node;
  throw refusal(`no node "${name}" is ready: choose one from "kubectl get nodes" with --to-node.`);
}

export async function requireClass(
  site: BackupContext,
  name: string,
  accessModes: readonly string[],
): Promise<ApiObject> {
  const found = await readClass(site, name);
  if (found === null) throw refusal(explainClass(name));
  const claim = { kind: 'PersistentVolumeClaim', apiVersion: 'v1', metadata: {}, spec: { accessModes } };
  const reason = isReplicating(found) ? whyRefused(claim, found as unknown as StorageClass) : null;
  if (reason !== null) throw refusal(`the class "${name}" does not fit. ${reason}`);
  return found;
}

async function readClass({ client }: BackupContext, name: string): Promise<ApiObject | null> {
  return findClass((await client.list({ ...resources.storageClasses, namespace: '' })).items, name);
}

function explainClass(name: string): string {
  return `Trivet makes no volumes of the class "${name}": use --to-class local, or --to-class replicated after "trivet enable storage".`;
}

/** @param needed a node that must answer, so that its silence is not taken for a full disk */
export async function surveyRooms(site: BackupContext, needed: string): Promise<readonly Room[]> {
  const { items } = await site.client.list({ ...resources.nodes, namespace: '' });
  const rooms = items.map(async (object) => {
    const node = object.metadata.name ?? '';
    const asking = backupCalls.send(site, node, 'replace.disks', {}, site.signal);
    const disks = await (node === needed ? asking : asking.catch(() => []));
    return disks.map((disk) => ({ ...disk, node, replicates: offerOf(object) !== null }));
  });
  return (await Promise.all(rooms)).flat();
}

/** Chooses a disk for the temporary repository of the replacement `id`, if possible on `node`. */
export function planTransfer(
  rooms: readonly Room[],
  { id, node, bytes }: { readonly id: string; readonly node: string; readonly bytes: number },
): Repository {
  const near = rooms.filter((room) => room.node === node && room.isUsual);
  const room = take(near, bytes) ?? take(rooms, bytes);
  if (room === undefined)
    throw refusal(
      `no node has room for a temporary copy of ${megabytes(bytes)}: free some space, or add a disk.`,
    );
  const address = `${room.node}:${transferRoot(room.disk, id)}`;
  return repositorySchema.parse({ address, password: randomBytes(32).toString('hex') });
}

export function surveyClaim(
  site: BackupContext,
  { claim, volume }: BoundClaim,
): ReturnType<typeof surveyVolume> {
  return backupCalls.send(
    site,
    nodeOf(volume, site.members.isOnline) ?? '',
    'replace.volume',
    claim,
    site.signal,
  );
}

/** Returns the other claims that its pods would not reach on the node. Rejects if a pod cannot run there. */
export async function findCompanions(
  site: BackupContext,
  first: ApiObject,
  name: string,
): Promise<readonly BoundClaim[]> {
  const { client } = site;
  const node = await requireReadyNode(site, name);
  const found: BoundClaim[] = [];
  const claims = [first];
  for (const moving of claims)
    for (const pod of await usersOf(site, moving)) {
      const spec = { containers: [], ...pod.spec, nodeName: '' };
      if (fitOf(spec, node) !== 'run' && (pod.spec?.nodeName ?? '') !== name)
        throw refusal(
          `the pod ${keyOf(pod)} cannot run on ${name}: check its node selector, affinity and tolerations.`,
        );
      for (const used of (pod.spec?.volumes ?? []).map((one) => one.persistentVolumeClaim?.claimName ?? '')) {
        if (used === '' || claims.some(({ metadata }) => metadata.name === used)) continue;
        const claim = await client.find(claimRefOf({ ...pod.metadata, name: used }));
        const volume = claim && (await findVolumeOf(client, claim));
        if (
          claim === null ||
          volume === null ||
          reaches({ name, labels: node.metadata.labels ?? {} }, volume)
        )
          continue;
        claims.push(claim);
        found.push({ claim, volume });
      }
    }
  return found;
}

/** Returns a clause if the files must be overwritten. Rejects for any obstacle that is not worth them. */
export async function prepareRestore(
  site: BackupContext,
  bound: BoundClaim,
  source: SavedVolume,
  destination: Destination,
): Promise<Item | string> {
  const { claim, volume } = bound;
  if (restoreIdOf(claim) !== '') return 'an earlier restore has not ended.';
  const { storageClassName = '', accessModes = [] } = claimSpecOf(claim);
  const storageClass = destination.storageClass
    ? await requireClass(site, destination.storageClass, accessModes)
    : await readClass(site, storageClassName);
  if (storageClass === null) throw refusal(explainClass(storageClassName));
  const present = nodeOf(volume, site.members.isOnline) ?? '';
  const { node = present } = destination;
  const [companion] = node === present ? [] : await findCompanions(site, claim, node);
  if (companion)
    throw refusal(`its pod also needs ${keyOf(companion.claim)}: first use "trivet volumes move".`);
  const stays = node === present && recordOf(volume) === null;
  // The disk may be missing, and the restore then uses another one.
  const preferredDisk = stays ? (await surveyClaim(site, bound).catch(() => null))?.disk : undefined;
  const wasReplicated = isReplicating(await readClass(site, source.storageClassName));
  const wish = { storageClass, content: source, wasReplicated, node, disk: undefined, preferredDisk };
  const rooms = await surveyRooms(site, node);
  const item = planItem(bound, wish, rooms);
  if (typeof item !== 'string') return { ...item, source };
  const holders = isReplicating(storageClass) ? [{ node }, ...(recordOf(volume)?.copies ?? [])] : [];
  const silent = holders.find(
    (one) => !rooms.some((room) => room.node === one.node && room.replicates && room.isUsual),
  );
  if (silent === undefined) return item;
  throw refusal(
    `${silent.node} cannot take a replicated copy now: see "trivet status", or add --to-class local.`,
  );
}
