/**
 * Writes values as kube-apiserver of Kubernetes 1.32 shows them in its messages: texts and numbers as JSON,
 * structs in Go's own syntax (`%#v`). Since 1.34, all values are JSON.
 * (k8s.io/apimachinery/pkg/util/validation/field/errors.go, ErrorBody) Pure.
 */
import { since } from '../../../../base/kubernetes-release.ts';
import { decimalUnits } from '../../../../base/quantity-units.ts';
import type { LabelSelector } from '../../../api/schemas/generated/types/meta-v1.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import type { FieldError } from '../../../api/status.ts';

/** The error for an invalid value that the message does not show. */
export function invalidAsWhole(field: string, why: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: `Invalid value: ${why}` };
}

export function notSupportedGo(field: string, shown: string, known: readonly string[]): FieldError {
  const list = known.map((word) => JSON.stringify(word)).join(', ');
  const message = `Unsupported value: ${shown}: supported values: ${list}`;
  return { reason: 'FieldValueNotSupported', field, message };
}

/**
 * Writes a scalar, or another value for which this file has no special function. A nil pointer is written as
 * "null".
 */
export function goText(value: unknown): string {
  if (since(34)) return stringifyJson(value ?? null);
  return value === undefined || value === null ? '"null"' : stringifyJson(value);
}

/** Chooses between a value's JSON and its form in Go's syntax. */
export function goStruct(value: unknown, inGo: string): string {
  return since(34) ? goText(value) : inGo;
}

export function goSelector(selector: LabelSelector | null | undefined): string {
  if (since(34)) return goText(selector);
  if (!selector) return '"null"';
  const { matchLabels, matchExpressions } = selector;
  const type = 'v1.LabelSelectorRequirement';
  const expressions = matchExpressions
    ? `[]${type}{${matchExpressions.map(({ key, operator, values }) => `${type}{Key:${goText(key)}, Operator:${goText(operator)}, Values:${goStrings(values)}}`).join(', ')}}`
    : `[]${type}(nil)`;
  return `v1.LabelSelector{MatchLabels:${goStringMap(matchLabels)}, MatchExpressions:${expressions}}`;
}

export function goIntOrString(value: unknown): string {
  if (since(34)) return goText(value ?? 0);
  const isText = typeof value === 'string';
  const [number, text] = isText ? [0, value] : [value ?? 0, ''];
  return `intstr.IntOrString{Type:${isText ? 1 : 0}, IntVal:${number}, StrVal:${JSON.stringify(text)}}`;
}

export function goNumbers(type: string, values: readonly number[] | null | undefined): string {
  if (since(34)) return goText(values);
  return values ? `[]${type}{${values.join(', ')}}` : `[]${type}(nil)`;
}

/** Writes a time such as `2026-01-01T00:00:01Z` as Go prints it. */
export function goTime(time: string): string {
  if (since(34)) return goText(time);
  return `${time.replace('T', ' ').replace(/Z$/, '')} +0000 UTC`;
}

/**
 * Writes a pointer. The memory address is made up, because kube-apiserver prints a different address each
 * time.
 */
export function goPointer(type: string, value: unknown): string {
  return `(*${type})(${value === undefined || value === null ? 'nil' : '0xc000000000'})`;
}

/**
 * Writes a quantity as Go prints a `resource.Quantity`. This works only for whole numbers of at most 18
 * digits that have a decimal unit or no unit. Other quantities are written as the client sent them, in
 * quotes.
 */
export function goQuantity(quantity: string): string {
  const [, digits = '', unit = ''] = /^(-?\d{1,18})([numkMGTPE]?)$/.exec(quantity) ?? [];
  if (digits === '' || since(34)) return JSON.stringify(quantity);
  const isZero = Number(digits) === 0;
  const amount = `resource.int64Amount{value:${Number(digits)}, scale:${isZero ? 0 : decimalUnits[unit]}}`;
  const rest = `d:resource.infDecAmount{Dec:(*inf.Dec)(nil)}, s:${JSON.stringify(quantity)}, Format:"DecimalSI"`;
  return `resource.Quantity{i:${amount}, ${rest}}`;
}

export function goStrings(values: readonly string[] | null | undefined, type = 'string'): string {
  if (since(34)) return goText(values);
  if (values === undefined || values === null) return `[]${type}(nil)`;
  return `[]${type}{${values.map((value) => JSON.stringify(value)).join(', ')}}`;
}

export function goStringMap(map: Readonly<Record<string, string>> | null | undefined): string {
  if (since(34)) return goText(map);
  if (map === undefined || map === null) return 'map[string]string(nil)';
  const entries = Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1));
  return `map[string]string{${entries.map(([key, value]) => `${JSON.stringify(key)}:${JSON.stringify(value)}`).join(', ')}}`;
}
