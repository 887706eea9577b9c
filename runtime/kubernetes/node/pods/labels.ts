/**
 * The labels by which a node finds the sandboxes and containers of a pod in the container engine. They have
 * the same names as upstream, because other tools use them too.
 */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';

export const podUidLabel = 'io.kubernetes.pod.uid';
const podNameLabel = 'io.kubernetes.pod.name';
const podNamespaceLabel = 'io.kubernetes.pod.namespace';
const containerNameLabel = 'io.kubernetes.container.name';

/** The number of consecutive short runs before this run of a container (`plan/restarts.ts`). */
export const shortRunsAnnotation = 'trivet/short-runs';
/**
 * The image that the pod's specification named when the container was created. If the specification later
 * names another image, the container is replaced.
 */
export const wantedImageAnnotation = 'trivet/wanted-image';
/** The amounts whose change restarts the container (`resize/pod-size.ts`). */
export const fixedAmountsAnnotation = 'trivet/fixed-amounts';
/** The pod's grace period, in case the pod disappears from the API. */
export const graceAnnotation = 'trivet/grace-seconds';

type Texts = Readonly<Record<string, string>>;

export function labelsOfPod({ metadata }: Pod): Texts {
  const { name = '', namespace = '', uid = '' } = metadata ?? {};
  return { [podNameLabel]: name, [podNamespaceLabel]: namespace, [podUidLabel]: uid };
}

export function labelsOfContainer(pod: Pod, name: string): Texts {
  return { ...labelsOfPod(pod), [containerNameLabel]: name };
}

/**
 * Creates a substitute for a pod that has disappeared from the API, for example after a forced deletion. The
 * substitute lets the node stop and remove the containers in the same way as for a normally deleted pod.
 */
export function lostPod(labels: Texts, annotations: Texts): Pod {
  return {
    metadata: {
      name: labels[podNameLabel],
      namespace: labels[podNamespaceLabel],
      uid: labels[podUidLabel],
      deletionTimestamp: '1970-01-01T00:00:00Z',
      deletionGracePeriodSeconds: Number(annotations[graceAnnotation] ?? 0),
    },
    spec: { containers: [] },
    status: { phase: 'Failed' },
  };
}
