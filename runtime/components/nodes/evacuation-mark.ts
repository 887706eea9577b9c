/** The annotation of a Node whose volumes are moving to other machines, before it leaves. Pure. */
import type { WithMetadata } from '../../kubernetes/api/objects/object-state.ts';

/** `cordoned` if the evacuation has cordoned the Node, and `true` if somebody else had done that. */
export const evacuationAnnotation = 'trivet/evacuating';

export function isEvacuating(node: WithMetadata): boolean {
  return Boolean(node?.metadata?.annotations?.[evacuationAnnotation]);
}
