/**
 * A clone is a claim whose `dataSource` names another claim. A snapshot is a clone that Trivet has created,
 * and that stays unchanged. `components/backup/snapshots/` fills both. Pure.
 */
import type { ClaimObject, VolumeObject } from '../../api/objects/object-bytes.ts';
import { annotationOf } from '../../api/objects/object-state.ts';
import { stringAt } from '../../api/objects/read-path.ts';
import { reboundAnnotation, restoreIdOf } from './restore-marks.ts';

/** The snapshots with the same value were made together. */
export const snapshotSetLabel = 'trivet/snapshot-set';
/** The time of the copy. A snapshot gets it together with its volume. */
export const snapshotTimeAnnotation = 'trivet/snapshot-time';
/** On a snapshot from before a release: the inventory of that list, which deletes the snapshot later. */
export const snapshotOwnerAnnotation = 'trivet/snapshot-owner';
/** On the snapshot of a handover. It gets its volume first, and its time when the copy is finished. */
export const handoverAnnotation = 'trivet/snapshot-of-handover';
/** On a claim whose copy did not fit into a freeze of this many seconds. */
export const overrunAnnotation = 'trivet/freeze-overrun';
/** On a volume that nobody has asked to keep: its kind, a slash, and the UID in its `claimRef`. */
const leftoverAnnotation = 'trivet/leftover';
/** `false` keeps a claim out of the snapshots of releases and of other claims. */
const choiceAnnotation = 'trivet/snapshot';

export const optOutAdvice = `annotate it with ${choiceAnnotation}: "false"`;

/** Returns the name of a claim in the same namespace; '' if there is none. */
export function cloneSourceOf(claim: unknown): string {
  const field = (name: string) => stringAt(claim, 'spec', 'dataSource', name);
  return field('kind') === 'PersistentVolumeClaim' && field('apiGroup') === '' ? field('name') : '';
}

/**
 * Whether the claim must get no empty volume, even if Trivet cannot copy its source. A restore keeps the
 * `dataSource`, but brings other files.
 */
export function awaitsCopy(claim: ClaimObject): boolean {
  const hasSource = claim.spec?.dataSource ?? claim.spec?.dataSourceRef;
  if (!hasSource || claim.spec?.volumeName) return false;
  const isRestored = claim.metadata.annotations?.[reboundAnnotation] === 'restore';
  return restoreIdOf(claim) === '' && (snapshotSetOf(claim) !== '' || !isRestored);
}

/** Returns '' unless the claim is a snapshot. */
export function snapshotSetOf(claim: ClaimObject): string {
  return cloneSourceOf(claim) && (claim.metadata?.labels?.[snapshotSetLabel] ?? '');
}

/** Returns '' unless the claim is a snapshot that has its files. */
export function snapshotTimeOf(claim: ClaimObject): string {
  const isFilled = snapshotSetOf(claim) && claim.spec?.volumeName && !restoreIdOf(claim);
  return isFilled ? annotationOf(claim, snapshotTimeAnnotation) : '';
}

export function wantsSnapshots(claim: ClaimObject): boolean {
  const choice = annotationOf(claim, choiceAnnotation);
  return choice !== 'false' && snapshotSetOf(claim) === '';
}

export function isHandover(claim: ClaimObject): boolean {
  return snapshotSetOf(claim) !== '' && Boolean(claim.metadata.annotations?.[handoverAnnotation]);
}

/** Whether the snapshot of a handover has a volume whose files are of no use yet. */
export function isBegun(claim: ClaimObject): boolean {
  const hasVolume = Boolean(claim.spec?.volumeName) && restoreIdOf(claim) === '';
  return isHandover(claim) && hasVolume && snapshotTimeOf(claim) === '';
}

/**
 * `copy`: the copy of a handover, or one that was given up. It is erased as soon as it is deleted.
 * `unserved`: the files of a release that never served. They leave the trash first.
 */
export const leftoverKinds = ['copy', 'unserved'] as const;
export type Leftover = (typeof leftoverKinds)[number];

/** The mark names the claim, so that it ends by itself when the volume goes to another claim. */
export function leftoverMark(kind: Leftover, claimUid = ''): Readonly<Record<string, string>> {
  return { [leftoverAnnotation]: `${kind}/${claimUid}` };
}

export function leftoverOf(volume: VolumeObject | null): Leftover | undefined {
  const mark = annotationOf(volume, leftoverAnnotation);
  const uid = volume?.spec?.claimRef?.uid ?? '';
  return leftoverKinds.find((kind) => uid !== '' && mark === `${kind}/${uid}`);
}
