/** The annotations of a claim whose files are being restored from a backup (`components/backup/`). Pure. */
import { stringAt } from '../../api/objects/read-path.ts';

/** Has the ID of the restore. No pod starts with the claim until the annotation is removed. */
export const restoreAnnotation = 'trivet/restore';
/**
 * Has the number of nodes that a restored site expects. The claim's pods are not scheduled meanwhile, because
 * all volumes would be tied to the first machine.
 */
export const awaitedNodesAnnotation = 'trivet/restore-awaits-nodes';

/** Returns '' unless the claim is being restored. */
export function restoreIdOf(claim: unknown): string {
  return stringAt(claim, 'metadata', 'annotations', restoreAnnotation);
}

export function awaitedNodesOf(claim: unknown): number {
  return Number(stringAt(claim, 'metadata', 'annotations', awaitedNodesAnnotation)) || 0;
}
