/**
 * Answers `trivet restore --claim`. A claim that has files gets a new volume beside them (`../replace/`).
 * Without room for that, `--erase-first` lets them be overwritten, after the backup was read once. Any other
 * claim gets an order.
 */

import type { ValidParams } from '../../../admin/methods.ts';
import { AdminRefusal } from '../../../admin/server.ts';
import { pause } from '../../../base/clock.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { SavedVolume, SourceFacts } from '../../../cluster/backup/manifest.ts';
import { claimKey, describeSource, megabytes } from '../../../cluster/backup/manifest.ts';
import type { RestoredClaim } from '../../../cluster/backup/methods.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { selectedNodeAnnotation } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { bytesOf, claimSpecOf, volumeSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import {
  reboundAnnotation,
  restoreAnnotation,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate, claimRefOf, refusal, requireRestartable } from '../claims.ts';
import { hasLimit } from '../replace/plan-room.ts';
import type { BoundClaim } from '../replace/plan-switch.ts';
import type { Caller } from '../replace/replace-volumes.ts';
import { replaceVolumes } from '../replace/replace-volumes.ts';
import { requireClass, surveyClaim } from '../replace/survey.ts';
import { findSavedClaim } from '../repository/choose-claim.ts';
import { openSession } from '../restic/session.ts';
import type { BackupContext } from '../site.ts';
import { isRetained } from '../volumes/plan-volumes.ts';
import { readSavedVolume } from './fill-volume.ts';
import type { Target } from './find-target.ts';
import { findTarget } from './find-target.ts';
import { accessObject, describeOrder, orderObject, readOrders } from './orders.ts';
import { placeIfUnused } from './place-claim.ts';
import { unboundClaim } from './plan-site.ts';
import { isReplicating, sizeFor } from './plan-size.ts';
import { replaceObjects } from './stored-changes.ts';

export interface ClaimRestore {
  readonly target: Target;
  readonly source: SavedVolume;
  readonly facts: SourceFacts;
  readonly repository: Repository;
}

/** A claim that has a node gets its volume within this time. */
export const bindingSeconds = 60;

export async function restoreFromRepository(
  site: BackupContext,
  repository: Repository,
  { id, claim, ...choices }: ValidParams<'backups.restoreClaim'>,
  call: Caller,
): Promise<RestoredClaim> {
  await using session = await openSession(site, repository, call.signal);
  const { backup, source } = await findSavedClaim(session, {
    id,
    claim,
    clusterId: site.credentials().clusterId,
  });
  const facts = { id: backup.id, madeAt: backup.madeAt, bytes: source.bytes };
  return await restoreClaim(
    site,
    { target: await findTarget(site, choices, facts, source), source, facts, repository },
    call,
  );
}

/** The restore continues if the caller leaves. */
export async function restoreClaim(
  site: BackupContext,
  restore: ClaimRestore,
  call: Caller,
): Promise<RestoredClaim> {
  const { target, facts, repository } = restore;
  const { claim, volume, plan } = target;
  call.emit({ text: `Restoring ${claimKey(target)} from ${describeSource(facts)}.` });
  if (claim === null || volume === null || plan === null)
    return { source: facts, ...(await fillNew(site, restore, call)) };
  if (typeof plan !== 'string') {
    const notes = await replaceVolumes(
      site,
      { id: randomUUID(), kind: 'restore', items: [plan] },
      repository,
      call,
    );
    return { state: 'restored', source: facts, notes };
  }
  call.emit({
    text: `The present files cannot be kept, because ${plan}\nReading the whole backup before they are erased.`,
  });
  await overwrite(site, restore, { claim, volume }, call.signal);
  return { state: 'restored', source: facts, notes: ['Its earlier files were erased.'] };
}

async function overwrite(
  site: BackupContext,
  restore: ClaimRestore,
  { claim, volume }: BoundClaim,
  signal: AbortSignal,
): Promise<void> {
  const { target, source, repository } = restore;
  const size = volumeSpecOf(volume).capacity?.storage ?? '0';
  const isReplicated = recordOf(volume) !== null;
  const needed = sizeFor(
    size,
    source,
    isReplicated && source.storageClassName !== claimSpecOf(claim).storageClassName,
  );
  if (hasLimit(volume) && bytesOf(needed) > bytesOf(size))
    throw refusal(`the files do not fit into ${claimKey(target)}: enlarge the PVC to ${needed}.`);
  if (!isReplicated) {
    const { bytes, freeBytes } = await surveyClaim(site, { claim, volume });
    if (source.bytes > bytes + freeBytes)
      throw refusal(
        `the PVC’s disk lacks ${megabytes(source.bytes - bytes - freeBytes)}: free some space, or add --to-node NAME.`,
      );
  }
  await using session = await openSession(site, { ...repository, folder: source.folder }, signal);
  await readSavedVolume(session, source).catch((error: unknown) => {
    throw refusal(`the backup cannot be read. ${messageOf(error)}`);
  });
  const now = await site.client.get(claimRefOf(target));
  if (now.spec?.volumeName !== volume.metadata.name) throw refusal('the PVC has just changed: try again.');
  await requireRestartable(site, now);
  const id = randomUUID();
  await annotate(
    site.client,
    claimRefOf(target),
    { [restoreAnnotation]: id, [reboundAnnotation]: 'restore' },
    now,
  );
  await order(site, id, { ...restore, source: { ...source, isRetained: false } }, 'verified');
  await untilFilled(site, id, target, Number.POSITIVE_INFINITY, signal);
}

async function fillNew(
  site: BackupContext,
  restore: ClaimRestore,
  { signal }: Caller,
): Promise<RestoredClaim> {
  const { target, source } = restore;
  const { namespace, name, claim, volume, destination } = target;
  const present = claimSpecOf(claim);
  const storageClassName = destination.storageClass ?? present.storageClassName ?? source.storageClassName;
  const { accessModes = source.accessModes } = present;
  const isReplicated = isReplicating(await requireClass(site, storageClassName, accessModes));
  const requested = present.resources?.requests?.storage ?? source.size;
  const size = sizeFor(requested, source, isReplicated && storageClassName !== source.storageClassName);
  const id = randomUUID();
  const marks = {
    [restoreAnnotation]: id,
    ...(destination.node && { [selectedNodeAnnotation]: destination.node }),
  };
  // A copy must not match the selectors of the original.
  const metadata = { namespace, name, labels: name === source.name ? source.labels : {} };
  const blank = { kind: 'PersistentVolumeClaim', apiVersion: 'v1', metadata, spec: { accessModes } };
  const marked = unboundClaim(claim ?? blank, id, marks, { storageClassName, size });
  // The claim comes first, because an order without a marked claim counts as done.
  if (claim === null) await site.client.create(resources.persistentVolumeClaims, marked);
  // Between a deletion and a creation, a StatefulSet would create an empty claim.
  else if (!(await replaceObjects(site.store, [marked])))
    throw new AdminRefusal('busy', 'The PVC has just changed: try again.');
  const keeps = volume === null ? name === source.name && source.isRetained : isRetained(volume);
  await order(site, id, { ...restore, source: { ...source, isRetained: keeps } }, 'nothing');
  const hasNode = destination.node !== undefined || (await placeIfUnused(site, marked, source));
  const state = await untilFilled(site, id, target, hasNode ? bindingSeconds : 1, signal);
  return {
    state,
    notes:
      size === requested ? [] : [`Its size is now ${size}, because its files need more than ${requested}.`],
  };
}

async function order(
  { client }: BackupContext,
  id: string,
  { target, source, repository }: ClaimRestore,
  overwrites: 'nothing' | 'verified',
): Promise<void> {
  const { namespace, name, claim } = target;
  const { address } = repository;
  if (repository.password !== '') await client.create(resources.secrets, accessObject(id, repository));
  const mustStopPods = claim !== null;
  await client.create(
    resources.configMaps,
    orderObject({ id, namespace, name, source, address, overwrites, mustStopPods, problem: '' }),
  );
}

export async function untilFilled(
  { client, clock }: BackupContext,
  id: string,
  target: Parameters<typeof claimRefOf>[0],
  maxUnboundSeconds: number,
  signal: AbortSignal,
): Promise<RestoredClaim['state']> {
  for (let second = 1; ; second += 1) {
    await pause(clock, 1_000, signal);
    signal.throwIfAborted();
    const now = await client.get(claimRefOf(target));
    if (restoreIdOf(now) === '') return 'restored';
    if (now.status?.phase !== 'Bound' && second >= maxUnboundSeconds) return 'awaitsPod';
    const failed = (await readOrders(client)).find((one) => one.id === id && one.problem !== '');
    if (failed !== undefined)
      throw new AdminRefusal('failed', `${describeOrder(failed)} The cluster keeps trying.`);
  }
}
