/**
 * Supports the migration from client-side to server-side apply. For `kubectl`, a field in the last-applied
 * annotation causes no conflict, unless somebody has changed the field since then.
 * (k8s.io/apimachinery/pkg/util/managedfields/internal/lastappliedmanager.go)
 */
import { parseJson } from '../../api/schemas/json-text.ts';
import { isObject, type JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import { difference, emptySet, type FieldSet, isEmptySet, union } from './field-set.ts';
import { compareObjects, fieldsOf } from './object-fields.ts';
import type { Conflict } from './ownership.ts';
import type { Shape } from './shape.ts';

const annotation = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Removes conflicts over fields that `kubectl` applied on the client side, if nobody has changed these fields
 * since then.
 */
export function withoutLastApplied(
  { shape, apiVersion }: { readonly shape: Shape; readonly apiVersion: string },
  live: JsonObject,
  manager: string,
  conflicts: readonly Conflict[],
): readonly Conflict[] {
  if (manager !== 'kubectl') return conflicts;
  const lastApplied = readLastApplied(live);
  if (lastApplied?.apiVersion !== apiVersion) return conflicts;
  const allowed = unchangedFields(shape, lastApplied, live);
  return conflicts
    .map(({ owner, fields }) => ({ owner, fields: difference(fields, allowed) }))
    .filter(({ fields }) => !isEmptySet(fields));
}

/** The applied fields that nobody has changed since. */
function unchangedFields(shape: Shape, lastApplied: JsonObject, live: JsonObject): FieldSet {
  const { added, modified, removed } = compareObjects(shape, lastApplied, live);
  return difference(fieldsOf(shape, lastApplied), [added, modified, removed].reduce(union, emptySet));
}

function readLastApplied({ metadata }: JsonObject): JsonObject | null {
  const annotations = isObject(metadata) ? metadata.annotations : undefined;
  const text = isObject(annotations) ? annotations[annotation] : undefined;
  if (typeof text !== 'string') return null;
  try {
    const read: unknown = parseJson(text);
    return isObject(read) ? read : null;
  } catch {
    return null;
  }
}
