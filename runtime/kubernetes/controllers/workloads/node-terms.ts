/** Matches nodes against node selectors. (k8s.io/component-helpers/scheduling/corev1/nodeaffinity) Pure. */
import type { NodeSelectorTerm, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { requirementOf } from '../../api/selectors/expression.ts';
import { type Labels, matchesLabels } from '../../api/selectors/label-selector.ts';

export interface LabelledNode {
  readonly name: string;
  readonly labels: Labels;
}

export type NodeMatch = (node: LabelledNode) => boolean;

/**
 * Returns a function that tells whether the pod's node selector and its required node affinity select a node.
 * Null if the pod has neither.
 */
export function requiredNodes({ nodeSelector = {}, affinity }: PodSpec): NodeMatch | null {
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const equal = Object.entries(nodeSelector ?? {}).map(([key, value]) =>
    requirementOf({ key, operator: 'In', values: [value] }),
  );
  if (equal.length === 0 && !required) return null;
  const terms = required ? (required.nodeSelectorTerms ?? []).map(matchTerm) : null;
  return (node) =>
    matchesLabels(equal, node.labels) && (terms === null || terms.some((matches) => matches(node)));
}

/** Returns a function that tells whether a term selects a node. An empty term selects no node. */
export function matchTerm({ matchExpressions, matchFields }: NodeSelectorTerm): NodeMatch {
  const labels = (matchExpressions ?? []).map(requirementOf);
  const fields = (matchFields ?? []).map(requirementOf);
  if (labels.length + fields.length === 0) return () => false;
  return (node) =>
    matchesLabels(labels, node.labels) &&
    (fields.length === 0 || matchesLabels(fields, { 'metadata.name': node.name }));
}

/**
 * If the pod's required affinity allows only nodes with certain names, returns these names. The pods of a
 * DaemonSet have such an affinity. Returns null for other pods.
 */
export function namedNodes({ affinity }: PodSpec): ReadonlySet<string> | null {
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const terms = required?.nodeSelectorTerms ?? [];
  const names = new Set<string>();
  for (const { matchFields } of terms) {
    const named = (matchFields ?? []).filter(
      ({ key, operator }) => key === 'metadata.name' && operator === 'In',
    );
    if (named.length === 0) return null;
    for (const name of named.flatMap(({ values = [] }) => values)) names.add(name);
  }
  return terms.length === 0 ? null : names;
}
