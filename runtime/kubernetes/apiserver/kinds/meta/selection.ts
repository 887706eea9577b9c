/**
 * Matches labels against label selectors (`metav1.LabelSelector`), and writes a selector in one line.
 * (k8s.io/apimachinery/pkg/apis/meta/v1/helpers.go) Pure.
 */

import type { LabelSelector } from '../../../api/schemas/generated/types/meta-v1.ts';
import { requirementOf } from '../../../api/selectors/expression.ts';
import { matchesLabels, type Requirement } from '../../../api/selectors/label-selector.ts';
import { formatSelector as formatUnchecked } from '../../tables/format.ts';
import { checkLabelSelector } from './label-selector.ts';

type Selector = LabelSelector | null | undefined;
type Labels = Readonly<Record<string, string>> | null | undefined;

/**
 * Returns null if the selector is not valid. A missing selector selects nothing, and an empty selector
 * selects everything.
 */
export function selects(selector: Selector, labels: Labels): boolean | null {
  if (!selector) return false;
  if (!isValid(selector)) return null;
  return matchesLabels(requirementsOf(selector), labels ?? {});
}

/** Whether the selector is empty or missing. An empty one selects everything. */
export function isEmptySelector(selector: Selector): boolean {
  const { matchLabels, matchExpressions } = selector ?? {};
  return Object.keys(matchLabels ?? {}).length + (matchExpressions ?? []).length === 0;
}

/**
 * Returns a text such as `app=web,!canary,tier in (a,b)`, sorted by key. Returns '' if the selector is
 * missing, empty or not valid.
 */
export function formatSelector(selector: Selector): string {
  return selector && isValid(selector) ? formatUnchecked(selector) : '';
}

function isValid(selector: LabelSelector): boolean {
  return checkLabelSelector(selector, '').length === 0;
}

export function requirementsOf({ matchLabels, matchExpressions }: LabelSelector): Requirement[] {
  return [
    ...Object.entries(matchLabels ?? {}).map(
      ([key, value]) => ({ key, operator: 'in', values: [value] }) as const,
    ),
    ...(matchExpressions ?? []).map(requirementOf),
  ];
}
