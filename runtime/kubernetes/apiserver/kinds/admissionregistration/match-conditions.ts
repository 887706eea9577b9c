/** Checks the match conditions of webhooks and admission policies, which are CEL expressions. Pure. */

import { labelKey } from '../../../api/objects/name-rules.ts';
import type { MatchCondition } from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { bool } from '../../cel/types.ts';
import { tooMany } from '../field-errors.ts';
import { checkFilled, checkFilledName, checkUnique, inList, when } from '../meta/field-checks.ts';
import { checkExpression } from './expressions.ts';

const maxConditions = 64;

export function checkMatchConditions(
  conditions: readonly MatchCondition[] | undefined,
  field: string,
  { hasParams }: { readonly hasParams: boolean },
): FieldError[] {
  const count = (conditions ?? []).length;
  const named = (conditions ?? []).filter(({ name }) => (name ?? '') !== '');
  return [
    ...when(count > maxConditions, tooMany(field, count, maxConditions)),
    ...inList(conditions, field, ({ name, expression }, at) => [
      ...checkFilled((expression ?? '').trim(), `${at}.expression`),
      ...checkExpression(expression ?? '', `${at}.expression`, { hasParams, hasAuthorizer: true }, [bool]),
      ...checkFilledName(labelKey, name, `${at}.name`),
    ]),
    ...(named.length === count ? checkUnique(conditions, field, ({ name }) => name, '.name') : []),
  ];
}
