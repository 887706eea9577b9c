/**
 * Keeps a new pod off a volume until the deleted pods that use it have ended. Even with `Recreate`, a
 * ReplicaSet replaces a deleted pod at once, and Trivet's classes put both pods on one node.
 */
import type { PersistentVolume, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { PodPaths } from '../pods/paths.ts';
import { localVolumePath, otherPodsWith } from './kubelet-layout.ts';
import { VolumeNotReady } from './volume-driver.ts';

/** The pods of this node, by UID. */
export interface Neighbours {
  /** Returns null for a pod that the API no longer has. */
  readonly findPod: (uid: string) => Pod | null;
  readonly isRunning: (uid: string) => Promise<boolean>;
}

/** @throws VolumeNotReady */
export async function awaitPredecessors(
  { findPod, isRunning }: Neighbours,
  paths: Pick<PodPaths, 'published'>,
  { metadata: { name = '' } = {}, spec = {} }: PersistentVolume,
): Promise<void> {
  if (spec.accessModes?.includes('ReadWriteMany')) return;
  const local = localVolumePath(name, spec.volumeMode === 'Block');
  const below = spec.csi ? local.replace('~local-volume/', '~csi/') : local;
  for (const uid of otherPodsWith(paths, below)) {
    const pod = findPod(uid);
    const isDeleted = pod === null || pod.metadata?.deletionTimestamp !== undefined;
    if (isDeleted && (await isRunning(uid)))
      throw new VolumeNotReady(`it waits until the deleted pod ${pod?.metadata?.name ?? uid} has ended`);
  }
}
