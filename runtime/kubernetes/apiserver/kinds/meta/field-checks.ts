/**
 * The checks that most fields need, with the messages of kube-apiserver. Each returns its errors, or an
 * empty list if there are none. Pure.
 */
import type { NameRule } from '../../../api/objects/name-rules.ts';
import { isSameJson } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, invalidValue, notSupported, required, tooLong, tooMany } from '../field-errors.ts';

/** Returns the errors if the condition is true, else an empty list. */
export function when(condition: boolean, ...errors: FieldError[]): FieldError[] {
  return condition ? errors : [];
}

/** Calls `check` for each item of a list, with `field[INDEX]` as the item's field. */
export function inList<T>(
  items: readonly T[] | null | undefined,
  field: string,
  check: (item: T, field: string, index: number) => readonly FieldError[],
): FieldError[] {
  return (items ?? []).flatMap((item, index) => check(item, `${field}[${index}]`, index));
}

/** Refuses items whose key occurred before. @param place the field within the item, such as `.name` */
export function checkUnique<T>(
  items: readonly T[] | null | undefined,
  field: string,
  keyOf: (item: T) => string,
  place = '',
): FieldError[] {
  const repeats = repeatTest();
  return inList(items, field, (item, at) => {
    const key = keyOf(item);
    return repeats(key) ? [duplicate(`${at}${place}`, key)] : [];
  });
}

export function checkFilled(
  value: string | null | undefined,
  field: string,
  why = '',
): readonly FieldError[] {
  return when((value ?? '') === '', required(field, why));
}

export function checkName(rule: NameRule, value: string | undefined, field: string): FieldError[] {
  return rule(value ?? '').map((why) => invalidValue(field, value ?? '', why));
}

/** Like `checkName`, but with one error for all messages of the rule. */
export function checkNameOnce(rule: NameRule, value: string, field: string, separator = ','): FieldError[] {
  const why = rule(value);
  return why.length === 0 ? [] : [invalidValue(field, value, why.join(separator))];
}

export function checkFilledName(
  rule: NameRule,
  value: string | undefined,
  field: string,
): readonly FieldError[] {
  return (value ?? '') === '' ? [required(field)] : checkName(rule, value, field);
}

export function checkOptionalName(rule: NameRule, value: string | undefined, field: string): FieldError[] {
  return (value ?? '') === '' ? [] : checkName(rule, value, field);
}

/** @param known the allowed values, in the order in which the message lists them */
export function checkOneOf(
  value: string | null | undefined,
  field: string,
  known: readonly string[],
): readonly FieldError[] {
  return when(!known.includes(value ?? ''), notSupported(field, value ?? '', known));
}

/** Like `checkOneOf`, but the error for an empty value is "Required value". */
export function checkFilledOneOf(
  value: string | null | undefined,
  field: string,
  known: readonly string[],
): readonly FieldError[] {
  return (value ?? '') === '' ? [required(field)] : checkOneOf(value, field, known);
}

/** Like `checkOneOf`, but the value may be absent. */
export function checkOptionalOneOf(
  value: string | null | undefined,
  field: string,
  known: readonly string[],
): readonly FieldError[] {
  return value === undefined || value === null ? [] : checkOneOf(value, field, known);
}

type Whole = number | bigint | null | undefined;

export function checkNotNegative(value: Whole, field: string): FieldError[] {
  return when((value ?? 0) < 0, invalidValue(field, value, 'must be greater than or equal to 0'));
}

/** Checks that a number is in a range. It may be absent. */
export function checkRange(value: Whole, field: string, least: number, most: number): readonly FieldError[] {
  if (value === undefined || value === null || (value >= least && value <= most)) return [];
  return [invalidValue(field, value, `must be between ${least} and ${most}, inclusive`)];
}

export function checkPort(value: Whole, field: string): readonly FieldError[] {
  return checkRange(value ?? 0, field, 1, 65535);
}

/** Checks the id of a user or group. It may be absent. */
export function checkUserId(value: Whole, field: string): readonly FieldError[] {
  return checkRange(value, field, 0, 2147483647);
}

/** Checks the permissions of a file. They may be absent. */
export function checkFileMode(value: number | undefined, field: string): readonly FieldError[] {
  const why = 'must be a number between 0 and 0777 (octal), both inclusive';
  return when(value !== undefined && (value < 0 || value > 511), invalidValue(field, value, why));
}

/** Checks that none of these fields is negative. They may be absent. */
export function checkAllNotNegative<T extends object>(
  object: T | null | undefined,
  field: string,
  ...names: readonly (keyof T & string)[]
): FieldError[] {
  return names.flatMap((name) => checkNotNegative(object?.[name] as Whole, `${field}.${name}`));
}

export function checkUnchanged(next: unknown, old: unknown, field: string): FieldError[] {
  return isSame(next, old) ? [] : [invalidValue(field, next, 'field is immutable')];
}

/**
 * Compares two values. Absent and null count as equal, because Go writes an empty field in one of these two
 * ways.
 */
export function isSame(next: unknown, old: unknown): boolean {
  return isSameJson(next ?? null, old ?? null);
}

/** Returns a test of whether a key repeats an earlier one. Call it with the key of each item in turn. */
export function repeatTest<Key = string>(earlier: readonly Key[] = []): (key: Key) => boolean {
  const seen = new Set(earlier);
  return (key) => {
    if (seen.has(key)) return true;
    seen.add(key);
    return false;
  };
}

/** Runs a check unless the value is absent. */
export function ifSet<T>(
  value: T | null | undefined,
  field: string,
  check: (value: T, field: string) => readonly FieldError[],
): readonly FieldError[] {
  return value === undefined || value === null ? [] : check(value, field);
}

/** Like `inList`, but refuses a longer list as a whole. With `keyOf`, also refuses repeated keys. */
export function inShortList<T>(
  items: readonly T[] | null | undefined,
  field: string,
  maxItems: number,
  check: (item: T, field: string, index: number) => readonly FieldError[],
  keyOf?: (item: T) => string,
): readonly FieldError[] {
  if (items && items.length > maxItems) return [tooMany(field, items.length, maxItems)];
  return [...inList(items, field, check), ...(keyOf ? checkUnique(items, field, keyOf) : [])];
}

export function checkLength(
  text: string | undefined,
  field: string,
  maxBytes: number,
): readonly FieldError[] {
  return when(Buffer.byteLength(text ?? '') > maxBytes, tooLong(field, maxBytes));
}

/** Checks that `*` is not combined with other items. */
export function checkStar(list: readonly string[], field: string, what: string): readonly FieldError[] {
  const why = `if '*' is present, must not specify other ${what}`;
  return when(list.length > 1 && list.includes('*'), invalidValue(field, list, why));
}

/** Checks the lifetime of a service account's token. It may be absent. */
export function checkTokenSeconds(seconds: Whole, field: string): readonly FieldError[] {
  if (seconds === undefined || seconds === null || (seconds >= 600 && seconds <= 2 ** 32)) return [];
  const bound = seconds < 600 ? 'less than 10 minutes' : 'larger than 2^32 seconds';
  return [invalidValue(field, seconds, `may not specify a duration ${bound}`)];
}
