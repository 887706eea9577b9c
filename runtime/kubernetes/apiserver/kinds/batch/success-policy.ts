/**
 * Checks `successPolicy`, whose rules let an indexed job succeed before all its indexes have succeeded.
 * (pkg/apis/batch/validation/validation.go) Pure.
 */

import type {
  JobSpec,
  SuccessPolicy,
  SuccessPolicyRule,
} from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidShown, invalidValue, required, tooLong, tooMany } from '../field-errors.ts';
import { checkNotNegative, inList, when } from '../meta/field-checks.ts';
import { goText } from '../meta/go-syntax.ts';
import { countIndexes } from './index-intervals.ts';

const maxRules = 20;
const maxIndexesLength = 64 * 1024;

export function checkSuccessPolicy(policy: SuccessPolicy, spec: JobSpec, field: string): FieldError[] {
  if (spec.completionMode !== 'Indexed')
    return [invalidShown(field, goText(policy), 'requires indexed completion mode')];
  const rules = policy.rules ?? [];
  const none = 'at least one rules must be specified when the successPolicy is specified';
  return [
    ...when(rules.length === 0, required(`${field}.rules`, none)),
    ...when(rules.length > maxRules, tooMany(`${field}.rules`, rules.length, maxRules)),
    ...inList(rules, `${field}.rules`, (rule, at) => checkRule(rule, spec.completions ?? 0, at)),
  ];
}

function checkRule(rule: SuccessPolicyRule, completions: number, field: string): FieldError[] {
  const { succeededIndexes: indexes, succeededCount: count } = rule;
  const hasIndexes = indexes !== undefined && indexes !== null;
  const hasCount = count !== undefined && count !== null;
  const counted = hasIndexes ? countIndexes(indexes, completions) : 0;
  const [ofIndexes, ofCount] = [`${field}.succeededIndexes`, `${field}.succeededCount`];
  const none = 'at least one of succeededCount or succeededIndexes must be specified';
  const total = typeof counted === 'string' ? 0 : counted;
  const atMost = (most: number, what: string): FieldError[] =>
    when(
      hasCount && count > most,
      invalidValue(ofCount, count, `must be less than or equal to ${most} (the number of ${what})`),
    );
  return [
    ...when(!hasIndexes && !hasCount, required(field, none)),
    ...when(hasIndexes && indexes.length > maxIndexesLength, tooLong(ofIndexes, maxIndexesLength)),
    ...when(
      typeof counted === 'string',
      invalidValue(ofIndexes, indexes, `error parsing succeededIndexes: ${counted}`),
    ),
    ...checkNotNegative(count, ofCount),
    ...atMost(completions, 'specified completions'),
    ...(hasIndexes ? atMost(total, 'indexes in the specified succeededIndexes field') : []),
  ];
}
