/** The annotation with which a pod asks to follow its replicated volume within seconds. Pure. */
import { listAt, stringAt } from '../kubernetes/api/objects/read-path.ts';

export const fastFailoverAnnotation = 'trivet/fast-failover';

export function asksForFastFailover(pod: unknown): boolean {
  return stringAt(pod, 'metadata', 'annotations', fastFailoverAnnotation) === 'true';
}

/** Returns the pod's tolerations that say how long it stays on a lost node. */
export function tolerationsOfLoss(pod: unknown): readonly unknown[] {
  return listAt(pod, 'spec', 'tolerations').filter(
    (one) =>
      ['', 'node.kubernetes.io/unreachable'].includes(stringAt(one, 'key')) &&
      ['', 'NoExecute'].includes(stringAt(one, 'effect')),
  );
}
