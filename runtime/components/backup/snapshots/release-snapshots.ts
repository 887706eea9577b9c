/**
 * Turns claims back to their snapshots from before a release. A snapshot's own volume goes to the claim, so
 * this needs neither room nor time. Each step can be repeated.
 */

import { randomUUID } from '../../../base/host/random.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import type { ApiObject, PodObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, resources, splitKey } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { snapshotTimeOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { isLost } from '../../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import {
  holdOf,
  isRestoring,
  replacementIdOf,
  restoreAnnotation,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import type { ReleaseSnapshots, SnapshotSet } from '../../release-snapshots.ts';
import { usableCopies } from '../../storage/arbiter.ts';
import { backupCalls } from '../calls.ts';
import { claimRefOf, findVolumeOf, placedUsersOf } from '../claims.ts';
import { type BoundClaim, planSwitch } from '../replace/plan-switch.ts';
import { replaceObjects } from '../restore/stored-changes.ts';
import type { BackupContext } from '../site.ts';
import { hasController, nodeOf } from '../volumes/plan-volumes.ts';
import { beginSnapshots, fingerprint, finishSnapshots, readCopies } from './handover-snapshots.ts';
import { requireSources } from './plan-copies.ts';
import { takeSnapshots } from './take-snapshots.ts';

/** The application is down meanwhile. */
const surveyMilliseconds = 30_000;

interface Pair {
  readonly present: BoundClaim;
  readonly snapshot: BoundClaim;
}

export function releaseSnapshotsOf(site: BackupContext): ReleaseSnapshots {
  return {
    takeSnapshots: async ({ id, claims }, owner, signal) => {
      const sources = await requireSources(site, claims);
      const order = { sources, setId: id, suffix: `before-${id}`, owner };
      const made = await takeSnapshots(site, order, { signal, emit: () => {} });
      const copies = await Promise.all(made.map((key) => site.client.get(claimRefOf(splitKey(key)))));
      return copies.map(snapshotTimeOf).sort()[0] ?? '';
    },
    beginSnapshots: (set, inventory, signal) => beginSnapshots(site, set, inventory, signal),
    finishSnapshots: (set, signal) => finishSnapshots(site, set, signal),
    fingerprint: (claim, signal, options) => fingerprint(site, claim, signal, options),
    findObstacle: async (set) => {
      const pairs = await readPairs(site, set);
      return typeof pairs === 'string' ? pairs : null;
    },
    holdClaims: (set, inventory) => holdClaims(site, set, inventory),
    switchClaims: async (set, { isDisposable = false } = {}) => {
      const pairs = await readPairs(site, set);
      if (typeof pairs === 'string') return false;
      const objects: ApiObject[] = [];
      for (const { present, snapshot } of pairs) {
        const discards = isDisposable === 'ifShort' ? await isOnShortDisk(site, present) : isDisposable;
        objects.push(...planSwitch({ id: randomUUID(), kind: 'revert' }, present, snapshot, discards));
      }
      return objects.length === 0 || (await replaceObjects(site.store, objects));
    },
  };
}

/** Asks the node, because its condition lags behind a Job that has just failed on a full disk. */
async function isOnShortDisk(site: BackupContext, { claim, volume }: BoundClaim): Promise<boolean> {
  const node = nodeOf(volume, site.members.isOnline) ?? '';
  if (recordOf(volume) !== null || !site.members.isOnline(node)) return false;
  const limit = AbortSignal.any([site.signal, timeoutSignal(surveyMilliseconds)]);
  try {
    const disks = await backupCalls.send(site, node, 'replace.disks', {}, limit);
    const short = disks.filter(({ bytes }) => bytes <= 0);
    if (short.length === 0 || disks.length === 1) return short.length > 0;
    const { disk } = await backupCalls.send(site, node, 'replace.volume', claim, limit);
    return short.some((one) => one.disk === disk);
  } catch {
    return false;
  }
}

/** Returns the claims that are still to be switched, or a clause if one cannot be. */
async function readPairs(site: BackupContext, set: SnapshotSet): Promise<readonly Pair[] | string> {
  const { client } = site;
  const copies = await readCopies(site, set);
  const pairs: Pair[] = [];
  for (const key of set.claims) {
    const claim = await client.find(claimRefOf(splitKey(key)));
    const copy = copies.get(key);
    if (copy && snapshotTimeOf(copy) === '') return `the snapshot of ${key} is not finished`;
    if (copy && claimSpecOf(copy).volumeName === claimSpecOf(claim).volumeName) continue;
    const saved =
      copy && copy.metadata.deletionTimestamp === undefined ? await findVolumeOf(client, copy) : null;
    if (!copy || saved === null || !hasFiles(site, saved)) return `the snapshot of ${key} is gone`;
    const volume = claim && (await findVolumeOf(client, claim));
    if (claim === null || volume === null || claim.metadata.deletionTimestamp !== undefined)
      return `the PVC ${key} is gone`;
    if (isRestoring(claim) || replacementIdOf(claim) || replacementIdOf(copy))
      return `the PVC ${key} or its snapshot is being moved or restored`;
    const bare = (await placedUsersOf(site, claim)).find(isIrreplaceable);
    if (bare !== undefined) return `the pod ${keyOf(bare)} uses ${key}, and no controller would replace it`;
    pairs.push({ present: { claim, volume }, snapshot: { claim: copy, volume: saved } });
  }
  return pairs;
}

function hasFiles({ members }: BackupContext, volume: ApiObject): boolean {
  const record = recordOf(volume);
  const isMember = (node: string) => members.known()?.some(({ name }) => name === node) ?? true;
  if (volume.metadata.deletionTimestamp !== undefined) return false;
  return record === null ? !isLost(volume) : usableCopies(record).some(({ node }) => isMember(node));
}

/** Manifests create their own pods again. */
function isIrreplaceable(pod: PodObject): boolean {
  const isListed = Boolean(pod.metadata.labels?.[partOfLabel]);
  return !hasController(pod) && !isListed && pod.metadata.deletionTimestamp === undefined;
}

/** A pod on an offline node is not awaited, because it can write only to the volume that is given up. */
async function holdClaims(site: BackupContext, { claims }: SnapshotSet, inventory: string): Promise<boolean> {
  const { client, members } = site;
  let haveEnded = true;
  for (const key of claims) {
    const claim = await client.find(claimRefOf(splitKey(key)));
    if (claim === null) continue;
    const isHeld = restoreIdOf(claim) === holdOf(inventory);
    if (!isHeld)
      await annotate(client, claimRefOf(claim.metadata), { [restoreAnnotation]: holdOf(inventory) }, claim);
    const pods = await placedUsersOf(site, claim);
    for (const pod of pods.filter((one) => one.metadata.deletionTimestamp === undefined))
      await perform(client, removalOf(resources.pods, pod));
    // The scheduler may place a pod before it sees a new mark.
    haveEnded &&= isHeld && !pods.some((pod) => members.isOnline(pod.spec?.nodeName ?? ''));
  }
  return haveEnded;
}
