/**
 * Decides whether another node could run the replacement of a pod. Free resources and other pods do not
 * count, because the replacement may preempt them. Pure.
 */
import { devicesOfNode, devicesOfPod } from '../../api/named-devices.ts';
import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import type { ReplicaSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { fitOf } from '../daemon-sets/node-fit.ts';
import { reaches } from '../volumes/find-volume.ts';

export interface ObservedPlacement {
  readonly nodes: readonly ApiObject[];
  /** The volume that is bound to a claim. */
  readonly volumeOf: (namespace: string, claimName: string) => ApiObject | null;
  /** The workload that would replace the pod. */
  readonly ownerOf: (pod: PodObject) => ObjectLike<ReplicaSet> | null;
}

export function canMove(pod: PodObject, { nodes, volumeOf, ownerOf }: ObservedPlacement): boolean {
  const { spec = { containers: [] } } = pod;
  // The user may have changed the template to move the pod away.
  const template: Partial<PodSpec> = ownerOf(pod)?.spec?.template?.spec ?? {};
  const replacement = {
    ...spec,
    ...template,
    nodeName: template.nodeName ?? '',
    tolerations: [...(spec.tolerations ?? []), ...(template.tolerations ?? [])],
  };
  const volumes = (spec.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) =>
    claim ? (volumeOf(pod.metadata.namespace ?? '', claim.claimName) ?? []) : [],
  );
  return nodes.some((node) => {
    const { name = '', labels = {} } = node.metadata;
    const isAllowed = name !== spec.nodeName && fitOf(replacement, node) === 'run';
    const hasDevices = devicesOfPod(replacement).every((device) => devicesOfNode(node).get(device));
    return isAllowed && hasDevices && volumes.every((volume) => reaches({ name, labels }, volume));
  });
}
