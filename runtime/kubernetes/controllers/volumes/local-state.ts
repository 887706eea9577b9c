/** The annotations in which the leader and a node keep the state of a volume of the class `local`. Pure. */
import type { ApiObject, VolumeObject } from '../../api/objects/object-bytes.ts';
import { annotationOf } from '../../api/objects/object-state.ts';
import type { PersistentVolume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { holderOf } from './find-volume.ts';
import { directoryFinalizer, localProvisioner, provisionerAnnotation } from './local-class.ts';

/**
 * `pending`: no pod has used the volume, and its node may create the directory. `present`: the node has it.
 * `lost`: the node or the directory is gone. A volume can also lack the annotation.
 */
export const dataAnnotation = 'trivet.local/data';
/** From the node: `enforced`, `none`, or `unsupported` if the file system has no quotas. */
export const limitAnnotation = 'trivet.local/size-limit';
/** From the owner of a claim: `true` or `false`. The leader copies it to the volume. */
export const enforceAnnotation = 'trivet.local/enforce-size';

type Volume = VolumeObject | PersistentVolume;

export function isLocalVolume(volume: Volume): boolean {
  return annotationOf(volume, provisionerAnnotation) === localProvisioner;
}

export function isLost(volume: Volume): boolean {
  return isLocalVolume(volume) && annotationOf(volume, dataAnnotation) === 'lost';
}

/** Returns '' if the volume names no node. */
export function nodeOfVolume({ spec }: Volume): string {
  const [term] = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  return term?.matchExpressions?.find(({ key }) => key === 'kubernetes.io/hostname')?.values?.[0] ?? '';
}

export function explainLoss(volume: Volume): string {
  const holder = holderOf(volume);
  const cause = `the node ${nodeOfVolume(volume)} was removed or reset, or no longer has the disk`;
  if (holder?.state !== 'bound')
    return `The data of the volume ${volume.metadata?.name}, which no PVC uses, is lost: ${cause}. Connect the disk to any node, or delete the PersistentVolume.`;
  return `The data of the PVC "${holder.name}" is lost: ${cause}. Bring it back with "trivet restore" or by connecting the disk to any node, or delete the PVC and its pod to start with an empty one.`;
}

/** An empty value removes the annotation. */
export function withAnnotations(volume: ApiObject, changes: Readonly<Record<string, string>>): ApiObject {
  const all = Object.entries({ ...volume.metadata.annotations, ...changes });
  const annotations = Object.fromEntries(all.filter(([name]) => changes[name] !== ''));
  return { ...volume, metadata: { ...volume.metadata, annotations } };
}

export function withoutDirectoryFinalizer(volume: ApiObject): ApiObject {
  const finalizers = (volume.metadata.finalizers ?? []).filter((one) => one !== directoryFinalizer);
  return { ...volume, metadata: { ...volume.metadata, finalizers } };
}
