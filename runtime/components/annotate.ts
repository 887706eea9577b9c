/** Changes some annotations of an object, and leaves the rest of it alone. */
import type { ApiObject } from '../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../kubernetes/client/api-client.ts';
import type { ObjectRef } from '../kubernetes/client/object-ref.ts';

/** Null removes an annotation. With `seen`, it fails if the object has changed since. */
export async function annotate(
  client: ApiClient,
  ref: ObjectRef,
  annotations: Readonly<Record<string, string | null>>,
  seen?: ApiObject,
): Promise<void> {
  const metadata = { annotations, ...(seen && { resourceVersion: seen.metadata.resourceVersion }) };
  await client.patch(ref, { kind: 'merge', body: { metadata } });
}
