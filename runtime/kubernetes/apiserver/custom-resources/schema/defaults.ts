/**
 * Fills in the defaults of a schema at every depth.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting) Pure: returns the same object if nothing
 * changes.
 */

import { JsonBudget } from '../../../api/objects/json-budget.ts';
import {
  isObject,
  type JsonObject,
  type JsonValue,
  mapItems,
  mapProperties,
  setOwn,
} from '../../../api/schemas/protobuf/json-value.ts';
import { ApiError } from '../../../api/status.ts';
import { itemsOf, propertyOf, type Schema, valuesOf } from './schema.ts';

/**
 * A null that the schema does not allow is replaced by the default. If there is no default, a null property
 * is removed, but a null list item stays.
 * @throws ApiError (413)
 */
export function fillDefaults(value: JsonValue, schema: Schema): JsonValue {
  return fill(dropNulls(value, schema), schema, new JsonBudget());
}

function defaultOf(schema: Schema): JsonValue | undefined {
  const value = schema.default as JsonValue | undefined;
  return value === null ? undefined : value;
}

function isForbiddenNull(value: JsonValue | undefined, schema: Schema | null): boolean {
  return value === null && schema !== null && schema.nullable !== true;
}

/** Removes null properties that are not nullable and have no default. `fill` handles those with a default. */
function dropNulls(value: JsonValue, schema: Schema): JsonValue {
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    return items === null ? value : mapItems(value, (item) => dropNulls(item, items));
  }
  if (!isObject(value)) return value;
  return mapProperties(value, (name, item) => {
    const property = propertyOf(schema, name) ?? valuesOf(schema);
    if (property === null) return item;
    if (isForbiddenNull(item, property) && defaultOf(property) === undefined) return undefined;
    return dropNulls(item, property);
  });
}

function fill(value: JsonValue, schema: Schema, budget: JsonBudget): JsonValue {
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    return items === null ? value : mapItems(value, (item) => fillOne(item, items, budget));
  }
  if (!isObject(value)) return value;
  const whole = withMissing(value, schema, budget);
  return mapProperties(whole, (name, item) => {
    const property = propertyOf(schema, name) ?? valuesOf(schema);
    return property === null ? item : fillOne(item, property, budget);
  });
}

function fillOne(value: JsonValue, schema: Schema, budget: JsonBudget): JsonValue {
  const own = isForbiddenNull(value, schema) ? (defaultOf(schema) ?? value) : value;
  if (own !== value) spend(budget, own);
  return fill(own, schema, budget);
}

/** A default can be a list whose items get defaults again, so that the object grows exponentially. */
function spend(budget: JsonBudget, added: unknown): void {
  if (!budget.spend(added))
    throw new ApiError(
      'RequestEntityTooLarge',
      'the defaults of the schema add more than 3 MiB to the object: send fewer items, or shorten the defaults',
    );
}

function withMissing(object: JsonObject, { properties }: Schema, budget: JsonBudget): JsonObject {
  const missing = Object.entries(properties ?? {}).filter(
    ([name, property]) =>
      defaultOf(property) !== undefined && (!Object.hasOwn(object, name) || object[name] === undefined),
  );
  if (missing.length === 0) return object;
  spend(
    budget,
    missing.flatMap(([name, property]) => [name, property.default]),
  );
  const whole: JsonObject = { ...object };
  for (const [name, property] of missing) setOwn(whole, name, defaultOf(property) as JsonValue);
  return whole;
}
