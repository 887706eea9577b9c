/**
 * Finds the fields of an object for which the table has a warning. The search follows the schema, so it finds
 * templates of pods and claims in every built-in kind. Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isObject, type JsonObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import type { ApiType } from '../../api/schemas/registry.ts';
import { fieldTable, shortName } from './field-table.ts';
import { namesIn } from './support.ts';

/** Warnings above this number are only counted, because clients limit the size of headers. */
const maxWarnings = 20;

const warnedFields = new Map(
  Object.entries(fieldTable).map(([type, { warned = [], refused = [] }]) => [
    type,
    [...warned, ...refused.filter(({ warnsInTemplates }) => warnsInTemplates)].flatMap((difference) =>
      namesIn(difference.fields).map((name) => ({ name, ...difference })),
    ),
  ]),
);

interface Write {
  /** The client's object, which still has the fields that the API drops. */
  readonly sent: ApiObject;
  /** The object to store, which has the fields that webhooks have added. */
  readonly next: ApiObject;
  /** Null for a new object. */
  readonly old: ApiObject | null;
}

/**
 * An update repeats earlier warnings only if it raises the generation. So controllers that write a status or
 * a finalizer get none.
 * @param type null for a custom resource
 */
export function warningsOfWrite(type: ApiType | null, { sent, next, old }: Write): readonly string[] {
  if (type === null) return [];
  const find = (object: ApiObject) => search(type, object as JsonObject, '', object as JsonObject, []);
  const all = new Set([...find(sent), ...find(next)]);
  if (all.size > 0 && old !== null && old.metadata.generation === next.metadata.generation)
    for (const known of find(old)) all.delete(known);
  if (all.size <= maxWarnings) return [...all];
  return [...[...all].slice(0, maxWarnings), `further unsupported fields: ${all.size - maxWarnings}`];
}

/**
 * Returns the warnings for the fields of one type, without those of nested types.
 * @param prefix the path of the object with a dot, or ''
 */
export function warningsOfFields(
  typeName: string,
  object: JsonObject,
  prefix = '',
  root = object,
): readonly string[] {
  return (warnedFields.get(typeName) ?? [])
    .filter(({ name, when }) => {
      const value = object[name] ?? null;
      return !isEmpty(value) && (when?.(value, object, root) ?? true);
    })
    .map((one) => `${prefix}${one.name}: ${one.text}`);
}

/** Adds the warnings to `found`, and returns this list. */
function search(
  type: ApiType,
  value: JsonValue,
  prefix: string,
  root: JsonObject,
  found: string[],
): string[] {
  if (!isObject(value)) return found;
  found.push(...warningsOfFields(shortName(type), value, prefix, root));
  for (const { json, of } of type.fields) {
    if (of.kind !== 'message' || json === 'metadata') continue;
    const inner = value[json];
    if (json === '') search(of.type, value, prefix, root, found);
    else if (Array.isArray(inner))
      for (const [index, item] of inner.entries())
        search(of.type, item, `${prefix}${json}[${index}].`, root, found);
    else if (inner !== undefined) search(of.type, inner, `${prefix}${json}.`, root, found);
  }
  return found;
}

/** Many charts write empty values, such as `seLinuxOptions: {}`, which ask for nothing. */
function isEmpty(value: JsonValue): boolean {
  return value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0);
}
