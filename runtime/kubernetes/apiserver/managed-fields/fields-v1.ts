/** FieldsV1, the JSON form of a set of fields in `metadata.managedFields`. */
import { isObject, type JsonObject, type JsonValue, setOwn } from '../../api/schemas/protobuf/json-value.ts';
import { compareElements, readElement } from './element.ts';
import { type FieldSet, isEmptySet } from './field-set.ts';
import { ManagedFieldsError } from './managed-fields-error.ts';

/** Input with more levels is refused. */
const maxDepth = 200;

/**
 * @throws ManagedFieldsError for invalid input. Properties with an unknown prefix are ignored, because a
 * later version may define them.
 */
export function readFieldsV1(json: unknown, depth = 0): FieldSet {
  if (!isObject(json))
    throw new ManagedFieldsError('malformed', 'fieldsV1 contains a value that is not an object');
  if (depth > maxDepth)
    throw new ManagedFieldsError('malformed', `fieldsV1 is deeper than ${maxDepth} fields`);
  const members = new Set<string>();
  const children = new Map<string, FieldSet>();
  for (const [text, below] of Object.entries(json)) {
    if (text === '.') continue;
    if (!/^[fkvi]:/.test(text)) continue;
    const element = readElement(text);
    if (element === null)
      throw new ManagedFieldsError(
        'malformed',
        `fieldsV1 has ${JSON.stringify(text.slice(0, 100))}, which is not a field`,
      );
    const child = readFieldsV1(below, depth + 1);
    if (isEmptySet(child) || Object.hasOwn(below as object, '.')) members.add(element);
    if (!isEmptySet(child)) children.set(element, child);
  }
  return { members, children };
}

/** Sorts the properties as kube-apiserver does. */
export function formatFieldsV1(set: FieldSet): JsonObject {
  const json: JsonObject = {};
  const elements = new Set([...set.members, ...set.children.keys()]);
  for (const element of [...elements].sort(compareElements)) {
    const child = set.children.get(element);
    const below: JsonObject = child === undefined ? {} : formatFieldsV1(child);
    const value: JsonValue = child !== undefined && set.members.has(element) ? { '.': {}, ...below } : below;
    setOwn(json, element, value);
  }
  return json;
}
