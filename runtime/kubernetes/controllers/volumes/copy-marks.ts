/**
 * A clone is a claim whose `dataSource` names another claim. A snapshot is a clone that Trivet has created,
 * and that stays unchanged. `components/backup/snapshots/` fills both. Pure.
 */
import { stringAt } from '../../api/objects/read-path.ts';
import { reboundAnnotation, restoreIdOf } from './restore-marks.ts';

/** The snapshots with the same value were made together. */
export const snapshotSetLabel = 'trivet/snapshot-set';
/** The time of the copy. A snapshot gets it together with its volume. */
export const snapshotTimeAnnotation = 'trivet/snapshot-time';
/** On a snapshot from before a release: the inventory of that list, which deletes the snapshot later. */
export const snapshotOwnerAnnotation = 'trivet/snapshot-owner';
/** `false` keeps a claim out of the snapshots of releases and of other claims. */
const choiceAnnotation = 'trivet/snapshot';

export const optOutAdvice = `annotate it with ${choiceAnnotation}: "false"`;

/** Returns the name of a claim in the same namespace; '' if there is none. */
export function cloneSourceOf(claim: unknown): string {
  const field = (name: string) => stringAt(claim, 'spec', 'dataSource', name);
  return field('kind') === 'PersistentVolumeClaim' && field('apiGroup') === '' ? field('name') : '';
}

/** Whether the claim must get no empty volume. A restore keeps the `dataSource`, but brings other files. */
export function awaitsCopy(claim: unknown): boolean {
  if (cloneSourceOf(claim) === '' || stringAt(claim, 'spec', 'volumeName') !== '') return false;
  const isRestored = stringAt(claim, 'metadata', 'annotations', reboundAnnotation) === 'restore';
  return restoreIdOf(claim) === '' && (snapshotSetOf(claim) !== '' || !isRestored);
}

/** Returns '' unless the claim is a snapshot. */
export function snapshotSetOf(claim: unknown): string {
  return cloneSourceOf(claim) && stringAt(claim, 'metadata', 'labels', snapshotSetLabel);
}

/** Returns '' unless the claim is a snapshot that has its files. */
export function snapshotTimeOf(claim: unknown): string {
  const isFilled = snapshotSetOf(claim) && stringAt(claim, 'spec', 'volumeName') && !restoreIdOf(claim);
  return isFilled ? stringAt(claim, 'metadata', 'annotations', snapshotTimeAnnotation) : '';
}

export function wantsSnapshots(claim: unknown): boolean {
  const choice = stringAt(claim, 'metadata', 'annotations', choiceAnnotation);
  return choice !== 'false' && snapshotSetOf(claim) === '';
}
