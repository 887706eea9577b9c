/**
 * Updates the managed fields of an object before it is stored, by the rules of the kind. A client does not
 * become the owner of fields that its write cannot set.
 * (k8s.io/apiserver/pkg/endpoints/handlers/fieldmanager)
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import {
  isObject,
  isSameJson,
  type JsonObject,
  type JsonValue,
} from '../../api/schemas/protobuf/json-value.ts';
import { applyManaged, updateManaged } from '../managed-fields/managed-fields.ts';
import type { Settable } from '../managed-fields/ownership.ts';
import { settableOnly, settableWithout } from '../managed-fields/settable.ts';
import type { ServedKind, Strategy } from './served-kind.ts';

export interface Accounting {
  readonly manager: string;
  /** '' for the object itself. */
  readonly subresource: string;
  /** As `metav1.Time`. */
  readonly time: string;
}

/** @param live null if the object is being created */
export function accountUpdate(
  { managed, strategy }: ServedKind,
  live: ApiObject | null,
  next: ApiObject,
  accounting: Accounting,
): ApiObject {
  const writer = { ...accounting, settable: settableBy(strategy, accounting.subresource) };
  return updateManaged(managed, live as JsonObject | null, next as JsonObject, writer) as ApiObject;
}

/** @throws ApiError for conflicts, and for objects that cannot be applied */
export function accountApply(
  { managed, strategy }: ServedKind,
  live: ApiObject | null,
  applied: ApiObject,
  accounting: Accounting & { readonly force: boolean },
): ApiObject {
  const writer = { ...accounting, settable: settableBy(strategy, accounting.subresource) };
  return applyManaged(managed, live as JsonObject | null, applied as JsonObject, writer) as ApiObject;
}

function settableBy({ hasStatus, resets, parts }: Strategy, subresource: string): Settable {
  const only = parts?.[subresource]?.writesOnly;
  if (only !== undefined) return settableOnly(only);
  return settableWithout(resets?.[subresource] ?? (hasStatus ? (usual[subresource] ?? []) : []));
}

/**
 * For kinds with a status subresource: a write to the object cannot set its status, and a write to the status
 * cannot set its spec.
 */
const usual: Readonly<Record<string, readonly string[]>> = { '': ['status'], status: ['spec'] };

/**
 * If nothing but the times of managed fields has changed, keeps the old times, so that the object is not
 * stored again. (fieldmanager/equality.go, IgnoreManagedFieldsTimestampsTransformer)
 */
export function withoutNewTimes(next: ApiObject, old: ApiObject): ApiObject {
  const [before, after] = [entriesOf(old), entriesOf(next)];
  if (before.length !== after.length || isSameJson(after, before)) return next;
  if (!isSameJson(after.map(withoutTime), before.map(withoutTime))) return next;
  const kept = { ...next, metadata: { ...next.metadata, managedFields: old.metadata.managedFields } };
  return isSameJson(kept, old) ? kept : next;
}

function entriesOf({ metadata: { managedFields } }: ApiObject): JsonValue[] {
  return Array.isArray(managedFields) ? (managedFields as JsonValue[]) : [];
}

function withoutTime(entry: JsonValue): JsonValue {
  if (!isObject(entry)) return entry;
  const { time: _, ...others } = entry;
  return others;
}
