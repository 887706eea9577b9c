/** The writes of a controller, as data. A plan returns them, and `perform` sends them. */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../api/objects/object-bytes.ts';
import { hasReason, nullIfMissing } from './answers.ts';
import type { ApiClient, Patch, RemoveOptions } from './api-client.ts';
import { type ObjectRef, type ResourceName, refIn } from './object-ref.ts';

export type Write =
  | { readonly kind: 'create'; readonly of: ResourceName; readonly object: ApiObject }
  | {
      readonly kind: 'update';
      readonly of: ResourceName;
      readonly object: ApiObject;
      /** Default: none, so the object itself is updated. */
      readonly subresource?: string;
    }
  | { readonly kind: 'patch'; readonly ref: ObjectRef; readonly patch: Patch }
  | { readonly kind: 'remove'; readonly ref: ObjectRef; readonly options?: RemoveOptions };

/**
 * Sends a write. Ignores AlreadyExists for a creation, and NotFound for a patch or deletion. All other errors
 * are thrown. A conflict means that the plan was made from an outdated object.
 * @throws ApiError
 */
export async function perform(client: ApiClient, write: Write): Promise<void> {
  const sent = sendWrite(client, write);
  await (write.kind === 'create' ? sent.catch(ignoreExisting) : sent);
}

/** @returns the server's answer; null after a deletion, and for a patch of a missing object */
export async function sendWrite(client: ApiClient, write: Write): Promise<ApiObject | null> {
  switch (write.kind) {
    case 'create':
      return await client.create(write.of, write.object);
    case 'update':
      return await client.update(write.of, write.object, write.subresource);
    case 'patch':
      return await client.patch(write.ref, write.patch).catch(nullIfMissing);
    case 'remove':
      await client.remove(write.ref, write.options).catch(nullIfMissing);
      return null;
  }
}

/** Returns a write that deletes only the object that was seen, not a newer one of the same name. */
export function removalOf(of: ResourceName, { metadata }: ApiObject): Write {
  const { uid } = metadata;
  return { kind: 'remove', ref: refIn(of, metadata), options: uid === undefined ? {} : { uid } };
}

export function statusUpdate(of: ResourceName, object: ApiObject, status: object): Write {
  return { kind: 'update', of, object: { ...object, status }, subresource: 'status' };
}

/** Returns the update of the status, unless the object has this status already. */
export function statusChange(of: ResourceName, object: ApiObject, status: object): readonly Write[] {
  return isSameStatus(status, object.status) ? [] : [statusUpdate(of, object, status)];
}

/** For `catch`: an object that exists already is no error. */
export function ignoreExisting(error: unknown): void {
  if (!hasReason(error, 'AlreadyExists')) throw error;
}

/** Whether two statuses are equal. A missing number is 0, and a missing list is empty. */
export function isSameStatus(a: unknown, b: unknown): boolean {
  return isDeepStrictEqual(withoutDefaults(a), withoutDefaults(b));
}

function withoutDefaults(status: unknown): object {
  const fields = Object.entries((status ?? {}) as object).filter(
    // Without this number, it is unknown how many pods are terminating.
    ([name, value]) => !isDefault(value) || (name === 'terminatingReplicas' && value === 0),
  );
  return Object.fromEntries(fields);
}

function isDefault(value: unknown): boolean {
  return value === undefined || value === null || value === 0 || (Array.isArray(value) && value.length === 0);
}
