/**
 * Decides whether the pods of a DaemonSet belong on a node, by its name, labels and taints.
 * (pkg/controller/daemon, NodeShouldRunDaemonPod; k8s.io/component-helpers/scheduling/corev1/nodeaffinity)
 * Pure.
 */
import type { ApiObject } from '../../apiserver/objects/object-bytes.ts';
import { listAt } from '../../apiserver/objects/read-path.ts';
import type {
  NodeSelectorRequirement,
  NodeSelectorTerm,
  PodSpec,
  Taint,
} from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { matchesLabels, type Requirement } from '../../apiserver/selectors/label-selector.ts';
import { tolerates } from '../taints/tolerates.ts';

/**
 * 'run': the node needs a pod. 'stay': it gets no new pod, but a running one stays, because the node only
 * refuses new pods. 'leave': a running pod is deleted.
 */
export type Fit = 'run' | 'stay' | 'leave';

/** @param spec the pod's spec, with the tolerations that `daemonSpec` adds */
export function fitOf(spec: PodSpec, node: ApiObject): Fit {
  const { nodeName = '', nodeSelector = {}, affinity, tolerations = [] } = spec;
  const { name = '', labels = {} } = node.metadata;
  if (nodeName !== '' && nodeName !== name) return 'leave';
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const isSelected = Object.entries(nodeSelector).every(([key, value]) => labels[key] === value);
  if (!isSelected || (terms !== undefined && !terms.some((term) => matchesTerm(term, node)))) return 'leave';
  const refused = (listAt(node, 'spec', 'taints') as readonly Taint[])
    .filter((taint) => !tolerations.some((toleration) => tolerates(toleration, taint)))
    .map(({ effect }) => effect);
  if (refused.includes('NoExecute')) return 'leave';
  return refused.includes('NoSchedule') ? 'stay' : 'run';
}

/**
 * Whether a term matches the node. All requirements of the term must match. A term without requirements
 * matches nothing.
 */
function matchesTerm(
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
  node: ApiObject,
): boolean {
  const { name = '', labels = {} } = node.metadata;
  if (matchExpressions.length + matchFields.length === 0) return false;
  return (
    matchesLabels(matchExpressions.map(requirementOf), labels) &&
    matchesLabels(matchFields.map(requirementOf), { 'metadata.name': name })
  );
}

const operators: Readonly<Record<string, Requirement['operator']>> = {
  In: 'in',
  NotIn: 'notIn',
  Exists: 'exists',
  DoesNotExist: 'doesNotExist',
  Gt: 'greater',
  Lt: 'less',
};

function requirementOf({ key, operator, values = [] }: NodeSelectorRequirement): Requirement {
  return { key, operator: operators[operator] as Requirement['operator'], values };
}
