/**
 * Applies the result of a mutation's expression.
 * (k8s.io/apiserver/pkg/admission/plugin/policy/mutating/patch) Pure.
 */
import { isObject, type JsonObject, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import { toJson } from '../../cel/json-values.ts';
import { isKind, itemsOf, typeName, type Value } from '../../cel/values.ts';
import { checkApplied } from '../../managed-fields/check-applied.ts';
import { ManagedFieldsError } from '../../managed-fields/managed-fields-error.ts';
import { mergeObjects } from '../../managed-fields/merge-objects.ts';
import { itemShape, resolve, type Shape, shapeBelow } from '../../managed-fields/shape.ts';
import { applyJsonPatch, PatchError } from '../../patch/json-patch.ts';
import { ExpressionError } from '../expressions/expressions.ts';

/** The size of the largest request. A value can be far larger than its cost, because it can repeat a part. */
const maxSize = 3 * 1024 * 1024;

/** A failed `test` leaves the object unchanged. Throws `ExpressionError`. */
export function applyPatchValue(object: JsonObject, patch: Value): JsonObject {
  try {
    const next = applyJsonPatch(object, jsonOf(patch));
    if (isObject(next) && next.kind === object.kind && next.apiVersion === object.apiVersion) return next;
    throw new ExpressionError('JSON Patch: the result must be an object of the same kind');
  } catch (error) {
    if (!(error instanceof PatchError)) throw error;
    if (error.operation === 'test') return object;
    throw new ExpressionError(`JSON Patch: ${error.message}`);
  }
}

/** Merges as server-side apply does. Throws `ExpressionError`. */
export function applyConfiguration(object: JsonObject, configuration: Value, shape: Shape): JsonObject {
  const given = jsonOf(configuration);
  if (!isObject(given))
    throw new ExpressionError(
      `unsupported return type from ApplyConfiguration expression: ${typeName(configuration)}`,
    );
  const { kind: _, apiVersion: __, ...applied } = given;
  try {
    checkApplied(shape, applied);
  } catch (error) {
    if (!(error instanceof ManagedFieldsError)) throw error;
    throw new ExpressionError(
      `error applying patch: failed to convert patch object to typed object: ${error.message}`,
    );
  }
  const atomic = atomicPaths(shape, applied, '').join(', ');
  if (atomic === '') return mergeObjects(shape, object, applied);
  throw new ExpressionError(
    `error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomic}`,
  );
}

/** A merge would replace these values, and so delete whatever the policy does not repeat. */
function atomicPaths(shape: Shape, value: JsonValue | undefined, path: string): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  const here = resolve(shape, value);
  if (here.kind === 'leaf') return [path];
  return Object.entries(value).flatMap(([name, item]) =>
    here.kind === 'map'
      ? atomicPaths(shapeBelow(here, name), item, `${path}.${name}`)
      : atomicPaths(itemShape(here), item, `${path}[${name}]`),
  );
}

function jsonOf(whole: Value): JsonValue {
  let size = 0;
  const measure = (value: Value): void => {
    size += 2 + (typeof value === 'string' || value instanceof Uint8Array ? value.length : 0);
    if (size > maxSize) throw new ExpressionError('the result of the mutation is larger than 3 MiB');
    if (isKind(value, 'list')) itemsOf(value).forEach(measure);
    else if (isKind(value, 'map'))
      [...value.keys()].flatMap((key) => [key, value.get(key) ?? null]).forEach(measure);
    else if (toJson(value) === undefined)
      throw new ExpressionError(`a value of type ${typeName(value)} has no JSON form: convert it first`);
  };
  measure(whole);
  return toJson(whole) as JsonValue;
}
