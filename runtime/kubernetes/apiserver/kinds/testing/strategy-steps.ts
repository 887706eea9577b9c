/**
 * Runs the steps of a strategy on a test object in the same order as the request handlers. Returns the
 * resulting object, or the errors as texts.
 */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { readGenerated, typesFile } from '../../../api/schemas/generated-files.ts';
import { decodeObject, encodeObject } from '../../../api/schemas/protobuf/codec.ts';
import type { JsonObject, JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import { Registry } from '../../../api/schemas/registry.ts';
import type { FieldError } from '../../../api/status.ts';
import type { Strategy } from '../../handlers/served-kind.ts';
import { applyMergePatch } from '../../patch/merge-patch.ts';

export const registry = new Registry(readGenerated(typesFile).toString());

/**
 * Encodes the object as protobuf and decodes it again, so that empty fields have the same form as in a
 * response from kube-apiserver.
 */
export function normalize(object: object): ApiObject {
  return decodeObject(registry, encodeObject(registry, object as JsonObject)) as ApiObject;
}

/** Applies a merge patch. */
export function patched(object: object, patch: object): ApiObject {
  return applyMergePatch(object as JsonObject, patch as JsonValue) as unknown as ApiObject;
}

export function withDefaults({ setDefaults }: Strategy, object: object): ApiObject {
  const sent = normalize(object);
  return setDefaults === undefined ? sent : normalize(setDefaults(sent));
}

/** Returns a new object as it would be stored, whether it is valid or not. */
export function created(strategy: Strategy, object: object): ApiObject {
  const metadata = { uid: 'u', namespace: 'd', ...(object as ApiObject).metadata };
  const sent = withDefaults(strategy, { ...object, metadata });
  return normalize(strategy.prepareCreate?.(sent, normalize(object)) ?? sent);
}

/** Returns an updated object as it would be stored, whether it is valid or not. */
export function updated(strategy: Strategy, object: object, old: ApiObject): ApiObject {
  const sent = withDefaults(strategy, object);
  return normalize(strategy.prepareUpdate?.(sent, old) ?? sent);
}

/** Returns the errors for a new object, as `FIELD: MESSAGE`. */
export function errorsOfNew(strategy: Strategy, object: object): readonly string[] {
  const all = created(strategy, object);
  return describeErrors([...(strategy.check?.(all) ?? []), ...(strategy.checkCreate?.(all) ?? [])]);
}

/**
 * Returns the errors for an update.
 * @param object the valid object before the update
 */
export function errorsOfUpdate(strategy: Strategy, object: object, patch: object): readonly string[] {
  const old = created(strategy, object);
  const next = updated(strategy, patched(old, patch), old);
  return describeErrors([...(strategy.check?.(next) ?? []), ...(strategy.checkUpdate?.(next, old) ?? [])]);
}

export function errorsOfStatus(
  strategy: Strategy,
  object: object,
  before: object,
  after: object,
): readonly string[] {
  const old = normalize({ ...created(strategy, object), status: before });
  return describeErrors(strategy.checkStatusUpdate?.(normalize({ ...old, status: after }), old) ?? []);
}

export function describeErrors(errors: readonly FieldError[] = []): readonly string[] {
  return errors.map(({ field, message }) => `${field}: ${message}`);
}
