/** Finds the pods that must leave a machine before it restarts. (kubectl drain) Pure. */
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { controllerOf } from '../../kubernetes/client/machinery/ownership.ts';
import { hasEnded } from '../../kubernetes/client/machinery/pod-state.ts';

/**
 * Pods of a DaemonSet stay, because they belong to this machine. Pods without a controller stay too, because
 * nobody would recreate them on another machine. They run again after the restart. Pods whose data is on this
 * machine cannot run elsewhere, so they stay, too.
 */
export function podsToEvict(
  pods: readonly ApiObject[],
  node: string,
  hasLocalData: (pod: ApiObject) => boolean,
): readonly ApiObject[] {
  return pods.filter((pod) => {
    const owner = controllerOf(pod);
    return (
      stringAt(pod, 'spec', 'nodeName') === node &&
      !hasEnded(pod) &&
      owner !== null &&
      owner.kind !== 'DaemonSet' &&
      !hasLocalData(pod)
    );
  });
}
