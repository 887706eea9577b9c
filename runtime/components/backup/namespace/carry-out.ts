/**
 * Carries out the restore of a namespace. The order keeps every pod from a missing Secret and from an empty
 * claim, wherever the power fails: settings, then marked claims, then workloads. Every step can be repeated.
 */
import { AdminRefusal } from '../../../admin/server.ts';
import { pause } from '../../../base/clock.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import { replacementIdOf, restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { claimRefOf, usersOf } from '../claims.ts';
import { type Caller, replaceVolumes } from '../replace/replace-volumes.ts';
import type { Target } from '../restore/find-target.ts';
import { accessObject, orderObject } from '../restore/orders.ts';
import { placeIfUnused } from '../restore/place-claim.ts';
import { bindingSeconds, type ClaimRestore, restoreClaim, untilFilled } from '../restore/restore-claim.ts';
import type { BackupContext } from '../site.ts';
import type { Steps } from './describe-plan.ts';
import type { Observed } from './observe.ts';
import type { Saved } from './open-saved.ts';
import { type ClaimStep, isRestored, newClaim } from './plan-claims.ts';
import { changesPods, stageOf } from './plan-objects.ts';
import { type Progress, removeProgress, writeProgress } from './progress.ts';
import { ObjectWriter } from './write-objects.ts';

export interface NamespaceRestore extends Steps {
  readonly saved: Saved;
  readonly observed: Observed;
  readonly progress: Progress;
  /** The claims whose present files are replaced. */
  readonly replaced: readonly ClaimRestore[];
}

/** By then, the controllers have made the pods that choose the claims' nodes. */
const podsSeconds = 10;

/** Returns sentences for the operator. */
export async function carryOut(
  site: BackupContext,
  restore: NamespaceRestore,
  call: Caller,
): Promise<readonly string[]> {
  const { client } = site;
  const { objects, claims, observed, progress } = restore;
  const writer = new ObjectWriter(client, observed.served);
  const write = async (...stages: number[]): Promise<void> => {
    for (const step of objects.filter(({ saved }) => stages.includes(stageOf(saved)))) {
      call.signal.throwIfAborted();
      await writer.write(step);
    }
  };
  await writeProgress(client, progress);
  if (restore.replaced.length > 0)
    for (const step of objects.filter((one) => one.action === 'replace' && changesPods(one)))
      await writer.stop(step);
  await write(0);
  // A pod must not start without its Secret or its NetworkPolicy.
  requireNoFailure(writer, 'No PVC or workload was restored yet');
  for (const step of claims.filter(({ present }) => present === null))
    await client.create(resources.persistentVolumeClaims, newClaim(step, observed.classes, randomUUID()));
  const notes = [...(await replaceFiles(site, restore, call))];
  for (const step of claims.filter(({ action }) => action === 'await'))
    await untilReplaced(site, step, progress, call.signal);
  call.emit({ text: 'Restoring the workloads.' });
  await write(1, 2, 3);
  await restartOutdatedPods(site, progress);
  const written = objects.filter(({ action }) => ['create', 'replace', 'keep'].includes(action));
  for (const { saved } of [...written, ...claims]) await writer.link(saved);
  notes.push(...writer.notes, ...(await fillClaims(site, restore, call)));
  requireNoFailure(writer, 'Everything else is restored');
  await removeProgress(client, progress.namespace);
  return notes;
}

async function restartOutdatedPods({ client }: BackupContext, progress: Progress): Promise<void> {
  const { namespace, outdatedPods = [] } = progress;
  const outdated = new Set(outdatedPods.filter(({ restarts }) => restarts).map(({ uid }) => uid));
  const { items } = await client.list({ ...resources.pods, namespace });
  for (const pod of items.filter(({ metadata }) => outdated.has(metadata.uid ?? '')))
    await perform(client, removalOf(resources.pods, pod));
}

function requireNoFailure({ failures }: ObjectWriter, state: string): void {
  if (failures.length === 0) return;
  throw new AdminRefusal(
    'failed',
    `The site has refused these objects:\n  ${failures.join('\n  ')}\n${state}. Remove the cause, or delete a present object that cannot be changed. Then repeat the command.`,
  );
}

/** All claims that have room switch together, so that no pod gets files from two instants. */
async function replaceFiles(
  site: BackupContext,
  { replaced, saved, progress }: NamespaceRestore,
  call: Caller,
): Promise<readonly string[]> {
  const itemOf = ({ plan }: Target) => (typeof plan === 'string' || plan === null ? [] : [plan]);
  const items = replaced.flatMap(({ target }) => itemOf(target));
  const plan = { id: randomUUID(), kind: 'restore', items } as const;
  const notes = items.length > 0 ? [...(await replaceVolumes(site, plan, saved.repository, call))] : [];
  for (const one of replaced.filter(({ target }) => itemOf(target).length === 0)) {
    notes.push(...((await restoreClaim(site, one, call)).notes ?? []));
    progress.overwritten.push(one.target.name);
    await writeProgress(site.client, progress);
  }
  return notes;
}

/** Waits for a claim whose present files an earlier run has begun to replace. */
async function untilReplaced(
  site: BackupContext,
  { saved, present }: ClaimStep,
  progress: Progress,
  signal: AbortSignal,
): Promise<void> {
  const { client, clock } = site;
  if (!progress.volumes.some(({ claim }) => claim === saved.metadata.name)) return;
  const read = () => client.get(claimRefOf(saved.metadata));
  if (replacementIdOf(present) === '') {
    await untilFilled(site, restoreIdOf(present), saved.metadata, bindingSeconds, signal);
    progress.overwritten.push(saved.metadata.name ?? '');
    return await writeProgress(client, progress);
  }
  for (; replacementIdOf(await read()) !== ''; await pause(clock, 1_000, signal)) signal.throwIfAborted();
  if (!isRestored(await read(), progress))
    throw new AdminRefusal('failed', `The PVC ${keyOf(saved)} still has its old files: repeat the command.`);
}

/**
 * The orders come after the workloads, because a claim without a pod gets a node that the pod may not fit.
 */
async function fillClaims(
  site: BackupContext,
  { claims, objects, saved: { repository } }: NamespaceRestore,
  { signal, emit }: Caller,
): Promise<readonly string[]> {
  const { client, clock } = site;
  const filled = claims.flatMap((step) => (step.action === 'fill' || step.action === 'await' ? step : []));
  let secondsLeft = objects.some(({ saved }) => [1, 2].includes(stageOf(saved))) ? podsSeconds : 0;
  for (const { saved, source } of filled.filter(({ action }) => action === 'fill')) {
    for (; secondsLeft > 0 && (await usersOf(site, saved)).length === 0; secondsLeft -= 1)
      await pause(clock, 1_000, signal);
    const claim = await client.get(claimRefOf(source));
    const { namespace, name } = source;
    const order = { id: restoreIdOf(claim), namespace, name, source, address: repository.address };
    if (repository.password !== '')
      await perform(client, {
        kind: 'create',
        of: resources.secrets,
        object: accessObject(order.id, repository),
      });
    const object = orderObject({ ...order, overwrites: 'nothing', mustStopPods: false, problem: '' });
    await client.create(resources.configMaps, object);
    if (!claim.spec?.volumeName) await placeIfUnused(site, claim, source);
  }
  const notes = [];
  for (const { saved } of filled) {
    emit({ text: `Filling the PVC ${keyOf(saved)}.` });
    const id = restoreIdOf(await client.get(claimRefOf(saved.metadata)));
    if ((await untilFilled(site, id, saved.metadata, bindingSeconds, signal)) === 'awaitsPod')
      notes.push(`The PVC ${keyOf(saved)} gets its files when its pod has a node: see "trivet status".`);
  }
  return notes;
}
