/** Finds the pods whose images have changed under the same name, so that Kubernetes leaves them running. */
import { canonicalName } from '../../../runtime/components/images/store/record.ts';
import { imagesOfPod } from '../../../runtime/components/images/system/wanted-images.ts';
import type { Pod } from '../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';

export interface StalePod {
  /** The pod's path in the API. */
  readonly path: string;
  readonly uid: string;
  readonly node: string;
  /** Whether a controller makes a new pod if this one is deleted, and counts no failure. */
  readonly isReplaceable: boolean;
}

const replacingKinds = ['ReplicaSet', 'StatefulSet', 'DaemonSet', 'ReplicationController'];

/** @param images results of `canonicalName` */
export function stalePodsIn(pods: readonly Pod[], images: readonly string[]): readonly StalePod[] {
  return pods.flatMap(
    ({ metadata: { namespace, name, uid = '', ownerReferences = [] } = {}, spec, status }) => {
      const isStale = imagesOfPod(spec).some((image) => images.includes(canonicalName(image)));
      if (!isStale || !spec?.nodeName || ['Succeeded', 'Failed'].includes(status?.phase ?? '')) return [];
      return {
        path: `/api/v1/namespaces/${namespace}/pods/${name}`,
        uid,
        node: spec.nodeName,
        isReplaceable: ownerReferences.some(({ kind }) => replacingKinds.includes(kind)),
      };
    },
  );
}
