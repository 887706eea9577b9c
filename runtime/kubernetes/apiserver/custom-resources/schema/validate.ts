/**
 * Validates a value by its schema, with the messages of kube-apiserver.
 * (k8s.io/kube-openapi/pkg/validation/validate) Pure. RE2 runs the patterns, so that no pattern can take
 * exponential time.
 */

import {
  isObject,
  isSameJson,
  type JsonObject,
  type JsonValue,
} from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { type Budget, BudgetError, spend, spendFor } from '../../cel/budget.ts';
import { compilePattern, matchCost, matchesPattern } from '../../cel/functions/regex.ts';
import { requestCostLimit } from '../../cel/rule.ts';
import { oldItems, oldProperty } from './correlate.ts';
import {
  forbiddenAt,
  formatGoFloat,
  invalidAt,
  notOneOf,
  requiredAt,
  tooLongAt,
  tooManyAt,
  within,
} from './faults.ts';
import { fitsFormat, hasFormat } from './formats.ts';
import { isIntOrString, itemsOf, propertyOf, type Schema, valuesOf } from './schema.ts';

/** The maximum number of errors that are returned. Further errors would not help the client. */
const maxErrors = 100;

/**
 * @param path the path of the value; '' at the root
 * @param old The value before the update, undefined if there was none. Unchanged parts are skipped, except
 * that `anyOf`, `oneOf`, `allOf` and `not` check a changed value in full.
 */
export function validateValue(
  value: JsonValue,
  schema: Schema,
  path: string,
  old?: JsonValue,
): readonly FieldError[] {
  const errors: FieldError[] = [];
  const budget = { left: requestCostLimit };
  try {
    for (const error of check(budget, value, schema, path, old)) if (errors.push(error) === maxErrors) break;
  } catch (error) {
    if (!(error instanceof BudgetError)) throw error;
    errors.push(
      forbiddenAt(
        path,
        'checking the object takes too much work: make it smaller, or simplify the patterns and alternatives of its schema',
      ),
    );
  }
  return errors;
}

function* check(
  budget: Budget,
  value: JsonValue,
  schema: Schema,
  path: string,
  old?: JsonValue,
): Generator<FieldError> {
  if (old !== undefined && isSameJson(old, value)) return;
  spend(budget, 5 + ((schema.enum?.length ?? 0) + (schema.required?.length ?? 0)) / 10);
  yield* checkType(value, schema, path);
  if (value !== null) {
    yield* checkCombinations(budget, value, schema, path);
    if (typeof value === 'string') yield* checkText(budget, value, schema, path);
    if (typeof value === 'number' || typeof value === 'bigint') yield* checkNumber(value, schema, path);
    if (Array.isArray(value)) yield* checkItems(budget, value, schema, path, old);
  }
  yield* checkEnum(value, schema, path);
  if (isObject(value)) yield* checkObject(budget, value, schema, path, old);
}

function typeOf(value: JsonValue): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'bigint') return 'integer';
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'number';
  return typeof value;
}

function typesOf(schema: Schema): readonly string[] {
  if (isIntOrString(schema)) return ['integer', 'string'];
  return (schema.type ?? '') === '' ? [] : [schema.type as string];
}

function* checkType(value: JsonValue, schema: Schema, path: string): Generator<FieldError> {
  const wanted = typesOf(schema);
  const given = typeOf(value);
  if (wanted.length === 0 || wanted.includes(given)) return;
  if (value === null && schema.nullable === true) return;
  if (given === 'integer' && wanted.includes('number')) return;
  yield invalidAt(
    path,
    given,
    `${path} in body must be of type ${wanted.join(',')}: ${JSON.stringify(given)}`,
  );
}

function* checkText(budget: Budget, value: string, schema: Schema, path: string): Generator<FieldError> {
  const { maxLength, minLength, pattern = '', format = '' } = schema;
  spendFor(budget, value.length);
  const limits = [maxLength, minLength].some((limit) => (limit ?? null) !== null);
  const length = limits ? [...value].length : 0;
  if (isSet(maxLength) && length > Number(maxLength)) yield tooLongAt(path, Number(maxLength));
  if (isSet(minLength) && length < Number(minLength))
    yield invalidAt(path, value, `${path} in body should be at least ${minLength} chars long`);
  if (pattern !== '') {
    const compiled = compilePattern(pattern, budget);
    if (typeof compiled !== 'string') spend(budget, matchCost(compiled, value));
    const matches = typeof compiled !== 'string' && matchesPattern(compiled, value);
    if (!matches) yield invalidAt(path, value, `${path} in body should match '${pattern}'`);
  }
  if (format !== '' && (schema.type ?? 'string') === 'string' && !hasFormat(format, value)) {
    yield invalidAt(path, value, `${path} in body must be of type ${format}: ${JSON.stringify(value)}`);
  }
}

function isSet<Value>(value: Value | null | undefined): value is Value {
  return value !== null && value !== undefined;
}

function* checkNumber(value: number | bigint, schema: Schema, path: string): Generator<FieldError> {
  if (!fitsFormat(value, schema))
    yield invalidAt(
      path,
      value,
      `${path} in body must be of type ${schema.type} with format ${schema.format}`,
    );
  // The limits are doubles, but the JSON parser returns a bigint for a large one.
  const [maximum, minimum, multipleOf] = [schema.maximum, schema.minimum, schema.multipleOf].map((limit) =>
    isSet(limit) ? Number(limit) : null,
  );
  const isWhole = typeof value === 'bigint' || Number.isInteger(value);
  const show = (limit: number): string =>
    isWhole && Number.isInteger(limit) ? String(limit) : formatGoFloat(limit);
  const wrong = (words: string, limit: number): FieldError =>
    invalidAt(path, value, `${path} in body should be ${words} ${show(limit)}`);
  if (isSet(multipleOf) && multipleOf > 0 && !isMultiple(value, multipleOf))
    yield wrong('a multiple of', multipleOf);
  const excludesMaximum = schema.exclusiveMaximum === true;
  if (isSet(maximum) && (value > maximum || (excludesMaximum && Number(value) === maximum)))
    yield wrong(excludesMaximum ? 'less than' : 'less than or equal to', maximum);
  const excludesMinimum = schema.exclusiveMinimum === true;
  if (isSet(minimum) && (value < minimum || (excludesMinimum && Number(value) === minimum)))
    yield wrong(excludesMinimum ? 'greater than' : 'greater than or equal to', minimum);
}

function isMultiple(value: number | bigint, of: number): boolean {
  if (Number.isInteger(of) && (typeof value === 'bigint' || Number.isInteger(value)))
    return BigInt(value) % BigInt(of) === 0n;
  return Number.isInteger(Number(value) / of);
}

function* checkItems(
  budget: Budget,
  items: readonly JsonValue[],
  schema: Schema,
  path: string,
  old?: JsonValue,
): Generator<FieldError> {
  const { maxItems, minItems } = schema;
  spendFor(budget, items.length);
  const of = itemsOf(schema);
  const before = of === null ? null : oldItems(old, schema);
  for (const [index, item] of items.entries())
    if (of !== null) yield* check(budget, item, of, within(path, index), before?.(item));
  if (isSet(minItems) && items.length < Number(minItems))
    yield invalidAt(path, items.length, `${path} in body should have at least ${minItems} items`);
  if (isSet(maxItems) && items.length > Number(maxItems))
    yield tooManyAt(path, items.length, Number(maxItems));
}

function* checkEnum(value: JsonValue, schema: Schema, path: string): Generator<FieldError> {
  const { enum: known } = schema;
  if (!isSet(known) || known.length === 0 || (value === null && schema.nullable === true)) return;
  const isKnown = known.some((one) => isSameJson(one, value));
  if (!isKnown) yield notOneOf(path, value, known);
}

function* checkObject(
  budget: Budget,
  object: JsonObject,
  schema: Schema,
  path: string,
  old?: JsonValue,
): Generator<FieldError> {
  const { maxProperties, minProperties, required, additionalProperties } = schema;
  const names = Object.keys(object);
  spend(budget, names.length);
  const here = path === '' ? '' : `${path}.`;
  if (isSet(minProperties) && names.length < Number(minProperties)) {
    yield invalidAt(path, names.length, `${path} in body should have at least ${minProperties} properties`);
    return;
  }
  if (isSet(maxProperties) && names.length > Number(maxProperties)) {
    yield tooManyAt(path, names.length, Number(maxProperties));
    return;
  }
  for (const name of names) {
    const of = propertyOf(schema, name) ?? valuesOf(schema);
    if (of !== null) yield* check(budget, object[name] as JsonValue, of, here + name, oldProperty(old, name));
    else if (additionalProperties === false)
      yield invalidAt(path, '', `${here}${name} in body is a forbidden property`);
  }
  for (const name of required ?? []) {
    const hasDefault = isSet(propertyOf(schema, name)?.default);
    if (!Object.hasOwn(object, name) && !hasDefault) yield requiredAt(here + name);
  }
}

/**
 * Checks `anyOf`, `oneOf`, `allOf` and `not`. The errors that this function itself creates have the root
 * (`<nil>`) as their field. As in kube-apiserver, only their messages name the path.
 */
function* checkCombinations(
  budget: Budget,
  value: JsonValue,
  schema: Schema,
  path: string,
): Generator<FieldError> {
  const { anyOf, oneOf, allOf, not } = schema;
  const all = (schemas: readonly Schema[]): readonly FieldError[][] =>
    schemas.map((one) => {
      const errors: FieldError[] = [];
      for (const error of check(budget, value, one, path)) {
        spend(budget, error.message.length / 4);
        if (errors.push(error) === maxErrors) break;
      }
      return errors;
    });
  const quoted = JSON.stringify(path);
  if ((anyOf ?? []).length > 0 && !isIntOrString(schema)) {
    const results = all(anyOf as readonly Schema[]);
    if (!results.some((errors) => errors.length === 0)) {
      yield invalidAt('', '', `${quoted} must validate at least one schema (anyOf)`);
      yield* results[0] ?? [];
    }
  }
  if ((oneOf ?? []).length > 0) {
    const results = all(oneOf as readonly Schema[]);
    const valid = results.filter((errors) => errors.length === 0).length;
    const found = valid === 0 ? 'Found none valid' : `Found ${valid} valid alternatives`;
    if (valid !== 1)
      yield invalidAt('', '', `${quoted} must validate one and only one schema (oneOf). ${found}`);
    if (valid === 0) yield* results[0] ?? [];
  }
  if ((allOf ?? []).length > 0) {
    const results = all(allOf as readonly Schema[]);
    const failed = results.filter((errors) => errors.length > 0);
    yield* failed.flat();
    const more = failed.length === results.length ? '. None validated' : '';
    if (failed.length > 0) yield invalidAt('', '', `${quoted} must validate all the schemas (allOf)${more}`);
  }
  if (isSet(not) && check(budget, value, not, path).next().done)
    yield invalidAt('', '', `${quoted} must not validate the schema (not)`);
}
