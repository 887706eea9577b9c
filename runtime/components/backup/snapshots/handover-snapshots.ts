/**
 * The snapshots of a handover. Their copy begins while the old pods run, and is finished when those have
 * ended, so no pod is frozen. `../copy/handover.ts` does the work on the nodes.
 */

import { pause } from '../../../base/clock.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import {
  cloneSourceOf,
  isBegun,
  snapshotSetLabel,
  snapshotTimeOf,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { replacementIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import type { FingerprintOptions, SnapshotSet } from '../../release-snapshots.ts';
import { backupCalls } from '../calls.ts';
import { pauseAfter, refusal } from '../claims.ts';
import { maxFingerprintSeconds } from '../copy/handover.ts';
import type { BackupContext } from '../site.ts';
import { isManaged, nodeOf, nodeOfBoth } from '../volumes/plan-volumes.ts';
import { copiesDirectly, requireBound, requireSources } from './plan-copies.ts';
import { takeSnapshots } from './take-snapshots.ts';

/** Returns the snapshots of the set's claims in any state, by `NAMESPACE/NAME` of their sources. */
export async function readCopies({ client }: BackupContext, { id, claims }: SnapshotSet) {
  const labelSelector = `${snapshotSetLabel}=${id}`;
  const { items } = await client.list({ ...resources.persistentVolumeClaims, namespace: '', labelSelector });
  const all = items.map((one) => [`${one.metadata.namespace}/${cloneSourceOf(one)}`, one] as const);
  return new Map<string, ApiObject>(all.filter(([key]) => claims.includes(key)));
}

/** Takes over the copies that an earlier leader has begun. */
export async function beginSnapshots(
  site: BackupContext,
  set: SnapshotSet,
  owner: string,
  signal: AbortSignal,
) {
  try {
    const present = await untilSettled(site, set, signal);
    const sources = await requireSources(
      site,
      set.claims.filter((key) => !present.has(key)),
    );
    const order = { sources, setId: set.id, suffix: `before-${set.id}`, owner, isHandover: true };
    if (sources.length > 0) await takeSnapshots(site, order, { signal, emit: () => {} });
  } catch (error) {
    // The cluster would go on copying. If this fails, the snapshots are deleted with their set.
    for (const copy of (await readCopies(site, set).catch(() => new Map())).values())
      if (!hasFiles(copy))
        await perform(site.client, removalOf(resources.persistentVolumeClaims, copy)).catch(() => {});
    throw error;
  }
}

/** Waits until each copy has its files or is gone. `run-clones.ts` deletes those that were given up. */
async function untilSettled(site: BackupContext, set: SnapshotSet, signal: AbortSignal) {
  for (let looks = 0; ; await pause(site.clock, pauseAfter(looks++), signal)) {
    signal.throwIfAborted();
    const copies = await readCopies(site, set);
    if ([...copies.values()].every((copy) => hasFiles(copy) && replacementIdOf(copy) === '')) return copies;
  }
}

function hasFiles(copy: ApiObject): boolean {
  return (isBegun(copy) || snapshotTimeOf(copy) !== '') && copy.metadata.deletionTimestamp === undefined;
}

export async function finishSnapshots(site: BackupContext, set: SnapshotSet, signal: AbortSignal) {
  const copies = await readCopies(site, set);
  const finishing = set.claims.map(async (key) => {
    const copy = copies.get(key);
    if (copy === undefined || !hasFiles(copy)) throw refusal(`the begun snapshot of ${key} is gone.`);
    if (snapshotTimeOf(copy) !== '') return;
    const [source, target] = await Promise.all([requireBound(site, key), requireBound(site, keyOf(copy))]);
    const node = nodeOfBoth(source.volume, target.volume, site.members.isOnline);
    if (node === undefined) throw refusal(`no node has both ${key} and its begun snapshot.`);
    if (!site.members.isOnline(node)) throw refusal(`${key} is on ${node}, which is offline.`);
    await backupCalls.send(site, node, 'handover.finish', copy, signal);
  });
  // The caller lets writers in after a failure too, so no copy may still be running then.
  for (const result of await Promise.allSettled(finishing))
    if (result.status === 'rejected') throw result.reason;
}

export async function fingerprint(
  site: BackupContext,
  key: string,
  signal: AbortSignal,
  { question }: FingerprintOptions = {},
): Promise<string | null> {
  try {
    const { claim, volume } = await requireBound(site, key);
    const node = nodeOf(volume, site.members.isOnline) ?? '';
    const hasDirectory = isManaged(volume) && claimSpecOf(claim).volumeMode !== 'Block';
    if (!hasDirectory || !site.members.isOnline(node) || !copiesDirectly(site, node)) return null;
    // The node also needs time to open the volume.
    const limit = AbortSignal.any([signal, timeoutSignal(2 * maxFingerprintSeconds * 1000)]);
    const answer = question
      ? await backupCalls.send(site, node, 'handover.askDatabase', { claim, question }, limit)
      : null;
    if (answer !== null || question === 'schema') return answer;
    return await backupCalls.send(site, node, 'handover.fingerprint', claim, limit);
  } catch (error) {
    signal.throwIfAborted();
    site.log.info({ claim: key, error: messageOf(error) }, 'the files of a PVC could not be listed');
    return null;
  }
}
