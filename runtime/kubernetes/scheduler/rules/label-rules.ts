/** Converts the label selectors in objects to the form that the API server's own matching uses. Pure. */

import type { LabelSelector } from '../../api/schemas/generated/types/meta-v1.ts';
import { requirementOf } from '../../api/selectors/expression.ts';
import { type Labels, matchesLabels } from '../../api/selectors/label-selector.ts';

/** Returns undefined if there is no such label, even for keys such as `constructor`. */
export function labelAt(labels: Labels, key: string): string | undefined {
  return Object.hasOwn(labels, key) ? labels[key] : undefined;
}

export type LabelMatch = (labels: Labels) => boolean;

/**
 * Returns a function that tells whether the selector selects an object with these labels. A missing selector
 * selects nothing, and an empty selector selects everything.
 */
export function labelMatch(selector: LabelSelector | undefined): LabelMatch {
  if (!selector) return () => false;
  const requirements = [
    ...Object.entries(selector.matchLabels ?? {}).map(([key, value]) =>
      requirementOf({ key, operator: 'In', values: [value] }),
    ),
    ...(selector.matchExpressions ?? []).map(requirementOf),
  ];
  return (labels) => matchesLabels(requirements, labels);
}
