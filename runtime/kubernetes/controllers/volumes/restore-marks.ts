/** The annotations of a claim whose files are being restored from a backup (`components/backup/`). Pure. */
import type { WithMetadata } from '../../api/objects/object-state.ts';
import { annotationOf } from '../../api/objects/object-state.ts';

/** Has the ID of the restore. No pod starts with the claim until the annotation is removed. */
export const restoreAnnotation = 'trivet/restore';
/**
 * Has the number of nodes that a restored site expects. The claim's pods are not scheduled meanwhile, because
 * all volumes would be tied to the first machine.
 */
export const awaitedNodesAnnotation = 'trivet/restore-awaits-nodes';
/** Has the ID of a move or restore that fills a new volume for the claim. Removing it cancels that. */
export const replacementAnnotation = 'trivet/replacement';
/** On the temporary claim of that volume: `NAMESPACE/NAME` of the claim that gets the volume. */
export const replacesAnnotation = 'trivet/replaces';
/** The kind of replacement that has chosen the claim's volume, class and size in place of its manifest. */
export const reboundAnnotation = 'trivet/rebound';
/** On a CSI volume whose reclaim policy was Delete before the site was restored. */
export const retainedAnnotation = 'trivet/retained-by-restore';

/** On a CSI or NFS volume of a restored site, whose original may still use it. No pod gets the volume. */
export const heldAnnotation = 'trivet/held-by-restore';

export const takeOverAdvice = 'If the original site is gone for good, run: trivet backups take-over';

export function isHeld(volume: WithMetadata): boolean {
  return Boolean(volume?.metadata?.annotations?.[heldAnnotation]);
}

export function replacementIdOf(claim: WithMetadata): string {
  return annotationOf(claim, replacementAnnotation);
}

/** Whether the claim is about to get another volume, so that its pods must not be tied to a node. */
export function isSwitching(claim: WithMetadata): boolean {
  const id = restoreIdOf(claim);
  return id !== '' && (id === replacementIdOf(claim) || id.startsWith(holdOf('')));
}

/** The value of `restoreAnnotation` while a list of manifests goes back to its snapshots. */
export function holdOf(inventory: string): string {
  return `rollback:${inventory}`;
}

/** Whether a restore or move has the claim. A list that only holds it changes no files. */
export function isRestoring(claim: WithMetadata): boolean {
  return restoreIdOf(claim) !== '' && !restoreIdOf(claim).startsWith(holdOf(''));
}

/** Returns '' unless the claim is being restored. */
export function restoreIdOf(claim: WithMetadata): string {
  return annotationOf(claim, restoreAnnotation);
}

export function awaitedNodesOf(claim: WithMetadata): number {
  return Number(annotationOf(claim, awaitedNodesAnnotation)) || 0;
}
