/**
 * Decides whether a pod of the local copy may start without a quorum. The rest of the cluster may be working,
 * and may have replaced the pod. So a pod starts only if it cannot have moved, or if a second one does no
 * harm. Pure.
 */

import type { PersistentVolume, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { type Records, strategyKey, volumeKey } from './records.ts';

export const startAnnotation = 'trivet/start-without-quorum';

/** Returns why the pod must wait for the quorum; null if it may start. */
export function whyPodWaits(pod: Pod, records: Records): string | null {
  const wanted = pod.metadata?.annotations?.[startAnnotation];
  if (wanted !== undefined) return wanted === 'true' ? null : 'its annotation';
  const { kind = null } = controllerOf(pod) ?? {};
  const volumes = volumesOf(pod, records);
  if (volumes.some(isExclusiveCsi)) return 'a CSI volume for one node';
  if (kind === null || kind === 'DaemonSet' || kind === 'ReplicationController') return null;
  // The affinity of a CSI volume can name a whole zone.
  if (volumes.some(({ spec }) => !spec?.csi && spec?.nodeAffinity?.required !== undefined)) return null;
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
function volumesOf(pod: Pod, records: Records): readonly PersistentVolume[] {
  const claims = (pod.spec?.volumes ?? []).flatMap((one) => one.persistentVolumeClaim ?? []);
  return claims.flatMap(({ claimName }) => records.get(volumeKey(records, pod, claimName)) ?? []);
}

/** Another node may have mounted such a volume meanwhile, and a second mount can destroy its file system. */
function isExclusiveCsi({ spec }: PersistentVolume): boolean {
  return spec?.csi !== undefined && !spec.accessModes?.some((mode) => mode.endsWith('Many'));
}
