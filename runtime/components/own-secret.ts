/** Reads Secrets, and creates those in which components keep their generated keys. */
import type { ObjectLike, Typed } from '../kubernetes/api/objects/object-bytes.ts';
import type { Secret } from '../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../kubernetes/client/api-client.ts';
import type { ObjectRef } from '../kubernetes/client/object-ref.ts';

/** Returns the Secret. If it is missing, the first node that creates it decides its content. */
export async function provideSecret(
  client: ApiClient,
  ref: ObjectRef<Secret>,
  make: () => Partial<ObjectLike<Secret>>,
): Promise<Typed<Secret>> {
  const found = await client.find(ref);
  if (found !== null) return found;
  const content = make();
  const metadata = { namespace: ref.namespace, name: ref.name, ...content.metadata };
  return await client.create(ref, { apiVersion: 'v1', kind: 'Secret', ...content, metadata });
}

/** Returns '' if the Secret or its key is missing. */
export function secretText(secret: Pick<Secret, 'data'> | null, key: string): string {
  return Buffer.from(secret?.data?.[key] ?? '', 'base64').toString();
}
