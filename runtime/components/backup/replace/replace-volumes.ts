/**
 * Starts a replacement for a command, and waits for its result. The cluster continues if the caller leaves.
 */

import { AdminRefusal } from '../../../admin/server.ts';
import { pause } from '../../../base/clock.ts';
import { claimKey } from '../../../cluster/backup/manifest.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import type { ApiObject, ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import {
  replacementAnnotation,
  replacementIdOf,
  restoreIdOf,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { claimRefOf, pauseAfter, refusal, volumeRefOf } from '../claims.ts';
import { accessObject, orderRef } from '../restore/orders.ts';
import type { BackupContext } from '../site.ts';
import { isRetained } from '../volumes/plan-volumes.ts';
import type { BoundClaim } from './plan-switch.ts';
import type { Replacement } from './replacement.ts';
import {
  activities,
  describeReplacement,
  isOver,
  readReplacements,
  replacementIn,
  replacementObject,
} from './replacement.ts';

export interface Caller {
  readonly signal: AbortSignal;
  readonly emit: (event: { text: string }) => void;
}

/** Returns sentences about what has changed. */
export async function replaceVolumes(
  site: BackupContext,
  plan: Pick<Replacement, 'id' | 'kind' | 'items'>,
  repository: Repository | null,
  caller: Caller,
): Promise<readonly string[]> {
  const { client } = site;
  const { id, items } = plan;
  const before: BoundClaim[] = [];
  for (const item of items) {
    const claim = await client.get(claimRefOf(item));
    if (replacementIdOf(claim) || restoreIdOf(claim) || claim.spec?.volumeName !== item.oldVolume)
      throw refusal(`${claimKey(item)} has just changed: try again.`);
    before.push({ claim, volume: await client.get(volumeRefOf(claim)) });
  }
  for (const { claim } of before)
    await annotate(client, claimRefOf(claim.metadata), { [replacementAnnotation]: id }, claim);
  await runReplacement(site, plan, repository, caller);
  const notes = before.map(async (old) =>
    notesOn(old, await client.get(claimRefOf(old.claim.metadata)), plan.kind === 'revert'),
  );
  return (await Promise.all(notes)).flat();
}

/** The claims must have `replacementAnnotation` already. Rejects if the replacement is given up. */
export async function runReplacement(
  site: BackupContext,
  plan: Pick<Replacement, 'id' | 'kind' | 'items' | 'isHandover'>,
  repository: Repository | null,
  caller: Caller,
): Promise<void> {
  const { client } = site;
  const { id, items } = plan;
  for (const old of (await readReplacements(client)).filter(isOver))
    if (old.items.some((one) => items.map(claimKey).includes(claimKey(one))))
      await perform(client, { kind: 'remove', ref: orderRef(old.id) });
  if (repository?.password) await client.create(resources.secrets, accessObject(id, repository));
  const { clusterId } = site.credentials();
  await client.create(
    resources.configMaps,
    replacementObject({
      ...plan,
      clusterId,
      address: repository?.address ?? '',
      step: 'provision',
      stopped: [],
      problem: '',
    }),
  );
  await untilDone(site, id, caller);
}

async function untilDone(
  { client, clock }: BackupContext,
  id: string,
  { signal, emit }: Caller,
): Promise<void> {
  for (let shown = '', looks = 0; ; await pause(clock, pauseAfter(looks++), signal)) {
    signal.throwIfAborted();
    const stored = await client.find(orderRef(id)).catch(() => undefined);
    // An election must not end the command.
    if (stored === undefined) continue;
    const replacement = replacementIn(stored);
    if (replacement === null)
      throw new AdminRefusal('failed', 'Its record was deleted: "trivet volumes" shows where the PVC is.');
    const { step, problem } = replacement;
    if (isOver(replacement)) await perform(client, { kind: 'remove', ref: orderRef(id) });
    if (step === 'done') return;
    if (step === 'failed') throw new AdminRefusal('failed', describeReplacement(replacement).join());
    const text = problem && step !== 'release' ? `${problem} The cluster keeps trying.` : activities[step];
    if (text === shown) continue;
    emit({ text });
    [shown, looks] = [text, 0];
  }
}

function notesOn({ claim, volume }: BoundClaim, now: ApiObject, isKept: boolean): readonly string[] {
  const isPinned = annotationOf(claim, 'pv.kubernetes.io/bound-by-controller') === '';
  const fieldsOf = ({ spec }: ClaimObject) => [
    `storageClassName: ${spec?.storageClassName ?? ''}`,
    `resources.requests.storage: ${spec?.resources?.requests?.storage ?? ''}`,
    ...(isPinned ? [`volumeName: ${spec?.volumeName ?? ''}`] : []),
  ];
  const changes = fieldsOf(now).filter((field) => !fieldsOf(claim).includes(field));
  const fate = isKept || isRetained(volume) ? 'is retained until you delete it' : 'goes to the trash';
  return [
    `The earlier volume of ${keyOf(claim)}, ${volume.metadata.name}, ${fate}: see "trivet volumes".`,
    ...(changes.length > 0
      ? [`If you apply this PVC with kubectl or Helm, set ${changes.join(', ')} there.`]
      : []),
  ];
}
