/**
 * Encodes an object or a list in the form that the client asked for. Plain JSON, the most frequent form, is
 * assembled from the bytes in the store without decoding them.
 */

import { stringify as stringifyYaml } from 'yaml';
import { oncePerObject } from '../../../base/once-per-object.ts';
import { joinItems } from '../../api/objects/join-items.ts';
import { countItems } from '../../api/objects/nesting.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import {
  decodeFromStore,
  type ObjectHead,
  objectHead,
  servedPieces,
} from '../../api/objects/object-bytes.ts';
import { indentJson, stringifyJson } from '../../api/schemas/json-text.ts';
import { encodeObject } from '../../api/schemas/protobuf/codec.ts';
import type { JsonObject, JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import type { Registry } from '../../api/schemas/registry.ts';
import type { AnswerForm } from '../request/accept.ts';
import type { StoredList, StoredObject } from '../storage/object-store.ts';
import { type IncludedObject, makeTable, type TableMetadata } from '../tables/table.ts';
import type { ServedKind } from './served-kind.ts';

export interface AnswerOptions {
  readonly registry: Registry;
  readonly form: AnswerForm;
  /** How much of each object a table includes. */
  readonly includeObject: IncludedObject;
  /** Returns the time from which the ages in a table are computed. A watch calls it again for each event. */
  readonly nowMilliseconds: () => number;
}

/** Buffers to be sent one after the other. */
export type Pieces = readonly Uint8Array[];

const metaVersion = 'meta.k8s.io/v1';

export function answerObject(kind: ServedKind, object: StoredObject, options: AnswerOptions): Pieces {
  const { form } = options;
  if (isPlain(form)) return [...jsonOf(headOf(kind), object, false), newline];
  const decoded = decode(object);
  switch (form.as) {
    case 'Table':
      return write(makeTableOf(kind, [decoded], tableMetadata(decoded), options), options);
    case null:
      return write(decoded, options);
    default:
      return write(metadataOnly(decoded), options);
  }
}

/**
 * Items of built-in kinds have no `kind` and `apiVersion`, because the list's `kind` implies them. Items
 * of custom resources have both fields. Items in the metadata-only form have them too.
 */
export function answerList(kind: ServedKind, list: StoredList, options: AnswerOptions): Pieces {
  const { form } = options;
  const metadata = listMetadata(list);
  const listKind = `${kind.resource.kind}List`;
  if (isPlain(form)) {
    const head = `{"kind":${JSON.stringify(listKind)},"apiVersion":${JSON.stringify(kind.apiVersion)},"metadata":${JSON.stringify(metadata)},"items":[`;
    return [Buffer.from(head), ...itemsOf(kind, list.items), Buffer.from(']}\n')];
  }
  const objects = list.items.map(decode);
  switch (form.as) {
    case 'Table':
      return write(makeTableOf(kind, objects, metadata, options), options);
    case null: {
      const items = objects.map((object) => (isCustom(kind) ? object : withoutKind(object)) as JsonObject);
      return write(
        { kind: listKind, apiVersion: kind.apiVersion, metadata: metadata as JsonObject, items },
        options,
      );
    }
    default: {
      const items = objects.map(metadataOnly) as JsonObject[];
      const partial = { kind: 'PartialObjectMetadataList', apiVersion: metaVersion };
      return write({ ...partial, metadata: metadata as JsonObject, items }, options);
    }
  }
}

/** Whether the client wants plain JSON, which is assembled from the stored bytes. */
function isPlain({ encoding, as, pretty }: AnswerForm): boolean {
  return encoding === 'json' && as === null && !pretty;
}

const [comma, newline] = [Buffer.from(','), Buffer.from('\n')];

function itemsOf(kind: ServedKind, items: readonly StoredObject[]): Pieces {
  const [head, inTypedList] = [headOf(kind), !isCustom(kind)];
  const joined = joinItems(items, head, { inTypedList });
  if (joined !== null) return joined;
  return items.flatMap((item, index) => [...(index > 0 ? [comma] : []), ...jsonOf(head, item, inTypedList)]);
}

function isCustom({ type }: ServedKind): boolean {
  return type === null;
}

function withoutKind({ kind: _, apiVersion: __, ...item }: ApiObject): object {
  return item;
}

const headOf = oncePerObject((kind: ServedKind) => objectHead(kind.resource.kind, kind.apiVersion));

function jsonOf(head: ObjectHead, object: StoredObject, inTypedList: boolean): Pieces {
  const pieces = servedPieces(object.bytes, head, object.revision, { inTypedList });
  if (pieces !== null) return pieces;
  // Another program stored the object through etcd's API, with its fields in a different order. So the object
  // must be decoded.
  const { kind, apiVersion, ...others } = decode(object);
  const whole = inTypedList ? others : { kind, apiVersion, ...others };
  return [Buffer.from(stringifyJson(whole))];
}

function decode({ bytes, revision }: StoredObject): ApiObject {
  return decodeFromStore(bytes, revision);
}

export function metadataOnly({ metadata }: ApiObject): JsonObject {
  return { kind: 'PartialObjectMetadata', apiVersion: metaVersion, metadata: metadata as JsonObject };
}

function listMetadata({ revision, continue: next, remaining }: StoredList): TableMetadata {
  return {
    resourceVersion: String(revision),
    ...(next === '' ? {} : { continue: next }),
    ...(remaining === null ? {} : { remainingItemCount: remaining }),
  };
}

function tableMetadata({ metadata }: ApiObject): TableMetadata {
  return { resourceVersion: metadata.resourceVersion ?? '' };
}

/** @param withColumns in a watch, true only for the first event */
export function makeTableOf(
  { printer }: ServedKind,
  objects: readonly ApiObject[],
  metadata: TableMetadata,
  { includeObject, nowMilliseconds }: AnswerOptions,
  withColumns = true,
): JsonValue {
  const table = makeTable(printer, objects, metadata, {
    includeObject,
    nowMilliseconds: nowMilliseconds(),
    withColumns,
  });
  return table as unknown as JsonValue;
}

function write(value: JsonValue | ApiObject, { registry, form }: AnswerOptions): Pieces {
  return writeAnswer(value, registry, form);
}

/** Even the shortest answer may have this many steps of indentation. */
const freeLevels = 500_000;
/** The writer of YAML needs about a kilobyte for each item. A larger answer is written as JSON. */
const maxYamlItems = 50_000;

/** Encodes any object. */
export function writeAnswer(value: JsonValue | ApiObject, registry: Registry, form: AnswerForm): Pieces {
  if (form.encoding === 'protobuf') return [encodeObject(registry, value as JsonObject)];
  const json = Buffer.from(stringifyJson(value));
  if (form.encoding === 'json' && !form.pretty) return [json, newline];
  // Indentation can make a deeply nested object 500 times as long. Compact JSON is valid YAML too.
  const { items, levels } = countItems(json);
  if (levels > 2 * json.length + freeLevels) return [json, newline];
  if (form.encoding === 'json') return [Buffer.from(indentJson(json.toString()))];
  return items > maxYamlItems ? [json, newline] : [Buffer.from(stringifyYaml(value))];
}
