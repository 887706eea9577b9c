/** Matches a node against a term of a node selector. Pure. */
import type {
  NodeSelectorRequirement,
  NodeSelectorTerm,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Labels, matchesLabels, type Requirement } from '../../api/selectors/label-selector.ts';

export interface LabelledNode {
  readonly name: string;
  readonly labels: Labels;
}

/**
 * Whether a term matches the node. All requirements of the term must match. A term without requirements
 * matches nothing.
 */
export function matchesTerm(
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
  { name, labels }: LabelledNode,
): boolean {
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
