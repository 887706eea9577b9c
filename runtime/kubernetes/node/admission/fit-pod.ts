/**
 * Checks that a new pod fits this node, by the scheduler's rules. A pod with `spec.nodeName` has bypassed the
 * scheduler. (pkg/kubelet/lifecycle: predicateAdmitHandler) Pure.
 */

import type { Node, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { tolerates } from '../../controllers/taints/tolerates.ts';
import { requiredNodes } from '../../controllers/workloads/node-terms.ts';
import { amountsOf, podRequests } from '../../scheduler/cluster/amounts.ts';
import type { NodeFacts } from '../../scheduler/cluster/node-facts.ts';
import { criticalPriority } from '../container/resources.ts';

export interface Misfit {
  /** For example `OutOfcpu`. */
  readonly reason: string;
  readonly message: string;
}

/** @param others the pods that hold resources of this node */
export function findMisfit(pod: Pod, node: Node, others: readonly Pod[]): Misfit | null {
  const { spec = { containers: [] } } = pod;
  // A critical pod always gets its place. If memory then runs short, pods of lower priority are evicted.
  const shortage = (spec.priority ?? 0) >= criticalPriority ? null : findShortage(pod, node, others);
  if (shortage !== null) return shortage;
  const { name = '', labels = {} } = node.metadata ?? {};
  if (requiredNodes(spec)?.({ name, labels } as NodeFacts) === false)
    return {
      reason: 'NodeAffinity',
      message: `the node ${name} does not match the pod's nodeSelector or node affinity`,
    };
  const taint = node.spec?.taints?.find(
    (one) => one.effect === 'NoExecute' && !tolerates(spec.tolerations, one),
  );
  if (taint === undefined) return null;
  return {
    reason: 'TaintToleration',
    message: `the pod does not tolerate the node's taint ${taint.key}:NoExecute`,
  };
}

function findShortage(pod: Pod, { status }: Node, others: readonly Pod[]): Misfit | null {
  const allocatable = amountsOf(status?.allocatable);
  const held = others.map(requestsOf);
  for (const [name, requested] of requestsOf(pod)) {
    // An extended resource may belong to the whole cluster, or its plugin may still be starting.
    if (name.includes('/') && !allocatable.get(name)) continue;
    const capacity = allocatable.get(name) ?? (name.startsWith('hugepages-') ? 0 : Number.POSITIVE_INFINITY);
    const used = held.reduce((sum, one) => sum + (one.get(name) ?? 0), 0);
    if (requested === 0 || used + requested <= capacity) continue;
    const unit = name === 'cpu' ? 'm' : '';
    const message = `the node has too little of the resource ${name}: the pod requests ${requested}${unit}, and other pods hold ${used}${unit} of ${capacity}${unit}`;
    return { reason: `OutOf${name}`, message };
  }
  return null;
}

function requestsOf({ spec = { containers: [] } }: Pod): ReadonlyMap<string, number> {
  return new Map([['pods', 1], ...podRequests(spec, new Map())]);
}
