/** The annotation of a Node whose volumes are moving to other machines, before it leaves. Pure. */
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';

/** `cordoned` if the evacuation has cordoned the Node, and `true` if somebody else had done that. */
export const evacuationAnnotation = 'trivet/evacuating';

export function isEvacuating(node: object | null): boolean {
  return stringAt(node, 'metadata', 'annotations', evacuationAnnotation) !== '';
}
