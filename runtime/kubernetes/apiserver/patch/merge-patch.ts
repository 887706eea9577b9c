/** Applies a JSON merge patch (RFC 7396). Pure: does not change the document. */
import { isObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';

/** Nulls in the patch delete fields, objects are merged, and all other values replace the old ones. */
export function applyMergePatch(document: JsonValue, patch: JsonValue): JsonValue {
  if (!isObject(patch)) return patch;
  const before = isObject(document) ? document : {};
  const after = new Map(Object.entries(before));
  for (const [name, value = null] of Object.entries(patch)) {
    if (value === null) after.delete(name);
    else after.set(name, applyMergePatch(after.get(name) ?? null, value));
  }
  return Object.fromEntries(after);
}
