/**
 * Decides whether a pod of the local copy may start without a quorum. The rest of the cluster may be working,
 * and may have replaced the pod. So a pod starts only if it cannot have moved, or if a second one does no
 * harm. Pure.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { PersistentVolume, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { type Records, strategyKey, volumeKey } from './records.ts';

export const startAnnotation = 'trivet/start-without-quorum';

/** Returns why the pod must wait for the quorum; null if it may start. */
export function whyPodWaits(pod: Pod, records: Records): string | null {
  const wanted = pod.metadata?.annotations?.[startAnnotation];
  if (wanted !== undefined) return wanted === 'true' ? null : 'its annotation';
  const { kind = null } = controllerOf(pod as ApiObject) ?? {};
  if (kind === null || kind === 'DaemonSet' || kind === 'ReplicationController') return null;
  if (hasLocalClaim(pod, records)) return null;
  const strategy = records.get(strategyKey(pod) ?? '');
  if (strategy === 'RollingUpdate') return null;
  return strategy === 'Recreate' ? 'Deployment with Recreate' : kind;
}

/** Returns a sentence if the pod's annotation has a wrong value. */
export function annotationProblem({ metadata }: Pod): string | null {
  const wanted = metadata?.annotations?.[startAnnotation] ?? 'true';
  if (wanted === 'true' || wanted === 'false') return null;
  return `The annotation ${startAnnotation} must be "true" or "false". Until then, it counts as "false"`;
}

/** An ephemeral volume does not count, because a replacement of the pod gets a new one. */
function hasLocalClaim(pod: Pod, records: Records): boolean {
  return (pod.spec?.volumes ?? []).some(({ persistentVolumeClaim: claim }) => {
    if (claim === undefined) return false;
    const volume = records.get(volumeKey(records, pod, claim.claimName)) as PersistentVolume | undefined;
    return volume?.spec?.nodeAffinity?.required !== undefined;
  });
}
