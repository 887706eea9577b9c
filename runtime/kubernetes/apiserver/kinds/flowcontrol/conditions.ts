/**
 * Checks the conditions of flow schemas and priority levels: each must have a type, and no type may occur
 * twice. Pure.
 */
import type { FieldError } from '../../../api/status.ts';
import { checkFilled, checkUnique, inList } from '../meta/field-checks.ts';

interface Condition {
  readonly type?: string | undefined;
}

export function checkConditionTypes(conditions: readonly Condition[] | undefined): FieldError[] {
  const field = 'status.conditions';
  return [
    ...checkUnique(conditions, field, ({ type }) => type ?? '', '.type'),
    ...inList(conditions, field, ({ type }, at) => checkFilled(type, `${at}.type`, 'must not be empty')),
  ];
}
