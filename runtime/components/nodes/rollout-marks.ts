/** The annotations by which the rollout tells the addons of a node that it will restart. Pure. */
import type { WithMetadata } from '../../kubernetes/api/objects/object-state.ts';
import { annotationOf } from '../../kubernetes/api/objects/object-state.ts';

/** The rollout has cordoned this node. The value is the version that the node installs or leaves. */
export const cordonAnnotation = 'trivet/cordoned-for-update';
/** The pods have left, and the addresses must follow. It has the same value. */
export const leavingAnnotation = 'trivet/leaving';

/** A merge patch that lets a node take pods and addresses again. */
export const uncordoned = {
  metadata: { annotations: { [cordonAnnotation]: null, [leavingAnnotation]: null } },
  spec: { unschedulable: null },
};

export function isDraining(node: WithMetadata): boolean {
  return annotationOf(node, cordonAnnotation) !== '';
}

/** A Node can keep the second annotation from an earlier update, so it does not count alone. */
export function isLeaving(node: WithMetadata): boolean {
  return isDraining(node) && annotationOf(node, leavingAnnotation) === annotationOf(node, cordonAnnotation);
}
