/** The annotation with which a pod asks to follow its replicated volume within seconds. Pure. */
import type { WithMetadata } from '../kubernetes/api/objects/object-state.ts';
import { annotationOf } from '../kubernetes/api/objects/object-state.ts';
import { listAt, stringAt } from '../kubernetes/api/objects/read-path.ts';
import type { Toleration } from '../kubernetes/api/schemas/generated/types/api-core-v1.ts';

export const fastFailoverAnnotation = 'trivet/fast-failover';

export function asksForFastFailover(pod: WithMetadata): boolean {
  return annotationOf(pod, fastFailoverAnnotation) === 'true';
}

/** Returns the pod's tolerations that say how long it stays on a lost node. */
export function tolerationsOfLoss(pod: unknown): readonly Toleration[] {
  return (listAt(pod, 'spec', 'tolerations') as readonly Toleration[]).filter(
    (one) =>
      ['', 'node.kubernetes.io/unreachable'].includes(stringAt(one, 'key')) &&
      ['', 'NoExecute'].includes(stringAt(one, 'effect')),
  );
}
