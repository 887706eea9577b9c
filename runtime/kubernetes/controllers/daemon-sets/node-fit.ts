/**
 * Decides whether the pods of a DaemonSet belong on a node, by its name, labels and taints.
 * (pkg/controller/daemon, NodeShouldRunDaemonPod; k8s.io/component-helpers/scheduling/corev1/nodeaffinity)
 * Pure.
 */

import type { NodeObject } from '../../api/objects/object-bytes.ts';
import type { PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isWitnessNode } from '../../api/witness-node.ts';
import { tolerates } from '../taints/tolerates.ts';
import { requiredNodes } from '../workloads/node-terms.ts';

/**
 * 'run': the node needs a pod. 'stay': the node gets no new pod, but a running pod stays, because the node's
 * taint affects only new pods. 'leave': a running pod is deleted.
 */
export type Fit = 'run' | 'stay' | 'leave';

/** @param spec the pod's spec, with the tolerations that `daemonSpec` adds */
export function fitOf(spec: PodSpec, node: NodeObject): Fit {
  const { nodeName = '', tolerations } = spec;
  const { name = '', labels = {} } = node.metadata;
  // A pod that tolerates every taint would wait there for ever.
  if (isWitnessNode(node)) return 'leave';
  if (nodeName !== '' && nodeName !== name) return 'leave';
  if (requiredNodes(spec)?.({ name, labels }) === false) return 'leave';
  const refused = (node.spec?.taints ?? [])
    .filter((taint) => !tolerates(tolerations, taint))
    .map(({ effect }) => effect);
  if (refused.includes('NoExecute')) return 'leave';
  return refused.includes('NoSchedule') ? 'stay' : 'run';
}
