/** Reads and writes declared records (`base/records/record.ts`) in ConfigMaps, Secrets and annotations. */
import { decodeOrNull, type Place, RecordError, type StoredRecord } from '../../base/records/record.ts';
import type { ApiObject, ObjectLike } from '../api/objects/object-bytes.ts';
import type { ConfigMap } from '../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from './api-client.ts';
import type { ObjectRef } from './object-ref.ts';

/** @throws RecordError, whose message has the object's name in place of the declared pattern */
export function decodeFrom<Value, Empty>(
  object: ApiObject | null,
  record: StoredRecord<Value, Empty>,
): Value | Empty {
  try {
    return record.decode(textIn(object, record.place));
  } catch (error) {
    if (!(error instanceof RecordError) || 'annotation' in record.place) throw error;
    const [pattern] = partsOf(record.place);
    throw new RecordError(error.code, error.message.replaceAll(pattern, object?.metadata.name ?? pattern));
  }
}

/** See `decodeOrNull`. */
export function decodeFromOrNull<Value, Empty>(
  object: ApiObject | null,
  record: StoredRecord<Value, Empty>,
): Value | Empty | null {
  return decodeOrNull(record, textIn(object, record.place));
}

/** Returns the record's entry for the `data` or the `annotations` of its object. */
export function entryFor<Value, Empty>(
  { place, encode }: StoredRecord<Value, Empty>,
  value: NoInfer<Value>,
): Record<string, string> {
  const text = encode(value);
  return { [partsOf(place)[1]]: 'secret' in place ? Buffer.from(text).toString('base64') : text };
}

/** Replaces the data, whatever it was. This is for a ConfigMap that has only one writer. */
export async function applyConfigMap(
  client: Pick<ApiClient, 'patch'>,
  ref: ObjectRef,
  data: Readonly<Record<string, string>>,
  labels?: Readonly<Record<string, string>>,
): Promise<void> {
  const metadata = { namespace: ref.namespace, name: ref.name, ...(labels && { labels }) };
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
  await client.patch(ref, { kind: 'apply', force: true, body });
}

/**
 * Replaces the data of the ConfigMap that was seen, or creates it if none was. Rejects with `Conflict` or
 * `AlreadyExists` if somebody has written it since.
 */
export function writeIfUnchanged(
  client: ApiClient,
  ref: ObjectRef,
  seen: ApiObject | null,
  data: Readonly<Record<string, unknown>>,
  labels?: Readonly<Record<string, string>>,
): Promise<ApiObject> {
  if (seen !== null) return client.update(ref, { ...seen, data });
  const metadata = { namespace: ref.namespace, name: ref.name, ...(labels && { labels }) };
  return client.create(ref, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
}

function textIn(object: ObjectLike<ConfigMap> | null, place: Place): string | null {
  const [, key] = partsOf(place);
  if ('annotation' in place) return object?.metadata.annotations?.[key] || null;
  const text = object?.data?.[key] ?? '';
  if (text === '') return null;
  return 'secret' in place ? Buffer.from(text, 'base64').toString() : text;
}

function partsOf(place: Place): readonly [object: string, key: string] {
  const [text = ''] = Object.values(place);
  const end = text.lastIndexOf('annotation' in place ? ' ' : '/');
  return [text.slice(0, end), text.slice(end + 1)];
}
