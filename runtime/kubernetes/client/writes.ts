/** The writes of a controller, as data. A plan returns them, and `perform` sends them. */
import type { ApiObject } from '../api/objects/object-bytes.ts';
import { ApiError } from '../api/status.ts';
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
  switch (write.kind) {
    case 'create':
      await client.create(write.of, write.object).catch(unless('AlreadyExists'));
      return;
    case 'update':
      await client.update(write.of, write.object, write.subresource);
      return;
    case 'patch':
      await client.patch(write.ref, write.patch).catch(unless('NotFound'));
      return;
    case 'remove':
      await client.remove(write.ref, write.options).catch(unless('NotFound'));
      return;
  }
}

/** Returns a write that deletes only the object that was seen, not a newer one of the same name. */
export function removalOf(of: ResourceName, { metadata }: ApiObject): Write {
  const { uid } = metadata;
  return { kind: 'remove', ref: refIn(of, metadata), options: uid === undefined ? {} : { uid } };
}

function unless(reason: ApiError['reason']) {
  return (error: unknown): void => {
    if (!(error instanceof ApiError) || error.reason !== reason) throw error;
  };
}
