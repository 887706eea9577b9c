/** The step `read` of a snapshot, clone or revert, on the node that has the sources. */

import { timeOf } from '../../../base/clock.ts';
import { randomUUID } from '../../../base/host/random.ts';
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import {
  overrunAnnotation,
  snapshotOwnerAnnotation,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';
import { annotationOf } from '../../manifests/objects/annotations.ts';
import type { ReadJob } from '../calls.ts';
import { claimRefOf } from '../claims.ts';
import { placeOnDisk, readThroughRepository } from '../replace/node-jobs.ts';
import { filledAnnotation, isDirect, type Replacement, stagingRef } from '../replace/replacement.ts';
import type { BackupContext } from '../site.ts';
import { atOneInstant, type Instant, mustFreeze } from '../volumes/copy-consistently.ts';
import { describeClaim, measureFiles } from '../volumes/describe-volume.ts';
import { openVolume, requireNode } from '../volumes/open-volume.ts';
import { rulesOf, withoutHooks } from '../volumes/pod-rules.ts';
import { observeUsers } from '../volumes/save-group.ts';
import { openPair, type VolumePair } from './volume-pair.ts';

/** A direct copy is in no repository, but the record needs an ID of this form. */
const noSnapshot = { snapshot: '0'.repeat(64), folder: '' };

/**
 * Copies claims as they are at one instant. After a freeze that was too short, only a command freezes their
 * pods again, because the site would repeat its own attempts without end.
 */
export async function copySources(site: BackupContext, job: ReadJob): Promise<readonly SavedVolume[]> {
  const { replacement, claims } = job;
  const { freezeSeconds } = addonSettings(site.config(), 'backup');
  const hasOverrun = claims.some((claim) => Number(annotationOf(claim, overrunAnnotation)) >= freezeSeconds);
  if (
    hasOverrun &&
    (await isAutomatic(site, replacement)) &&
    (await observe(site, claims)).pods.some(mustFreeze)
  ) {
    const torn = { ...noSnapshot, bytes: 0, consistency: 'torn', frozenSeconds: 0 } as const;
    return await Promise.all(
      claims.map(async (claim) => ({ ...(await describeClaim(site, claim)), ...torn })),
    );
  }
  const saved = await (isDirect(replacement) ? copyDirectly : readThroughRepository)(site, job);
  const isOverrun = saved.some((one) => one.consistency === 'torn' && one.frozenSeconds >= freezeSeconds);
  const hasFitted = saved.some(({ consistency }) => consistency === 'frozen');
  for (const { metadata } of isOverrun || (hasOverrun && hasFitted) ? claims : [])
    await annotate(site.client, claimRefOf(metadata), {
      [overrunAnnotation]: isOverrun ? `${freezeSeconds}` : null,
    });
  return saved;
}

async function isAutomatic({ client }: BackupContext, { kind, items }: Replacement): Promise<boolean> {
  const target = await client.get(claimRefOf(items[0]!));
  return kind === 'clone' || annotationOf(target, snapshotOwnerAnnotation) !== '';
}

async function observe(site: BackupContext, claims: readonly ApiObject[]) {
  const seen = await observeUsers(site, requireNode(site).localPods().engine, claims);
  return { ...seen, pods: seen.pods.map(withoutHooks) };
}

/** The copy of a handover gets only its early pass here. `handover.ts` finishes it. */
export async function copyDirectly(
  site: BackupContext,
  { replacement, claims }: ReadJob,
): Promise<readonly SavedVolume[]> {
  await using stack = new AsyncDisposableStack();
  const pairs: (VolumePair & { readonly bytes: number })[] = [];
  for (const { metadata } of claims) {
    // A restore or a move may have come while this job waited.
    const source = await site.client.get(claimRefOf(metadata));
    if (restoreIdOf(source) !== '') throw new Error(`${metadata.name} is being restored or moved.`);
    const index = replacement.items.findIndex(
      ({ namespace, from }) => namespace === metadata.namespace && from === metadata.name,
    );
    const target = await site.client.get(stagingRef(replacement.id, index));
    // A repeated job must not touch files that a pod uses by now.
    if (annotationOf(target, filledAnnotation) !== '') throw new Error('The new volume is filled already.');
    const { bytes } = await measureFiles(
      site,
      (await openVolume(site, source, stack, randomUUID())).directory,
    );
    const { disk } = replacement.items[index]!;
    if (disk !== null) await placeOnDisk(site, target, disk, bytes);
    pairs.push({ ...(await openPair(site, { source, target }, stack)), bytes });
  }
  const copy = replacement.isHandover ? await beginCopies(pairs) : await completeCopies(site, claims, pairs);
  return pairs.map(({ facts, bytes }) => ({ ...facts, ...noSnapshot, ...copy, bytes }));
}

async function beginCopies(pairs: readonly VolumePair[]): Promise<Instant> {
  await passEarly(pairs);
  return { consistency: 'live', frozenSeconds: 0 };
}

/** The second round takes the changes from the time of the first, which is by far the longest. */
async function passEarly(pairs: readonly VolumePair[]): Promise<void> {
  for (const { earlyPass } of [...pairs, ...pairs]) await earlyPass();
}

async function completeCopies(
  site: BackupContext,
  claims: readonly ApiObject[],
  pairs: readonly VolumePair[],
) {
  const { clock, config } = site;
  let copiedAt = '';
  const instant = await atOneInstant({
    earlyPass: () => passEarly(pairs),
    lastPass: async (frozen) => {
      copiedAt = timeOf(clock.wallNow());
      for (const { lastPass } of pairs) await lastPass(frozen.some((pod) => rulesOf(pod).mode === 'reread'));
    },
    observe: () => observe(site, claims),
    freezer: requireNode(site).freezer,
    freezeSeconds: addonSettings(config(), 'backup').freezeSeconds,
    now: clock.now,
  });
  for (const { sync } of pairs) await sync();
  return { ...instant, copiedAt };
}
