/** Checks a number or a percentage: `3`, `25%`. (k8s.io/kubernetes/pkg/apis/apps/validation) Pure. */

import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { checkNotNegative, when } from './field-checks.ts';

type IntOrString = number | string | null | undefined;

const percentPattern = /^[0-9]+%$/;
const percentWords =
  "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')";

export function checkIntOrPercent(value: IntOrString, field: string): FieldError[] {
  if (typeof value !== 'string') return checkNotNegative(value, field);
  return when(!percentPattern.test(value), invalidValue(field, value, percentWords));
}

export function checkAtMost100Percent(value: IntOrString, field: string): FieldError[] {
  const isTooMuch = typeof value === 'string' && percentPattern.test(value) && amountOf(value) > 100;
  return when(isTooMuch, invalidValue(field, value, 'must not be greater than 100%'));
}

/**
 * Returns the number, or the number before the percent sign; 0 if the value is neither a number nor a
 * percentage.
 */
export function amountOf(value: IntOrString): number {
  if (typeof value !== 'string') return value ?? 0;
  return /^[-+]?[0-9]+%?$/.test(value) ? Number.parseInt(value, 10) : 0;
}
