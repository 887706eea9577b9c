/** Handles the fields of metadata that only the server sets. Pure. */
import type { ApiObject, ObjectMetadata } from '../../api/objects/object-bytes.ts';

/** After these fields are set, a client cannot change them: validation refuses other values. */
const lasting = ['uid', 'creationTimestamp', 'deletionTimestamp', 'deletionGracePeriodSeconds'] as const;

/**
 * Removes the server's fields from the metadata of a new object. The namespace comes from the request, so a
 * cluster-scoped object loses the one in its body, as in kube-apiserver.
 */
export function withoutServerFields(metadata: ObjectMetadata): ObjectMetadata {
  const server: ReadonlySet<string> = new Set([...lasting, 'generation', 'selfLink', 'namespace']);
  return Object.fromEntries(Object.entries(metadata).filter(([name]) => !server.has(name)));
}

/**
 * Adds the name, the namespace and the server's fields if the client left them out. The generation is always
 * the stored one.
 */
export function withServerFields(sent: ObjectMetadata, { metadata }: ApiObject): ObjectMetadata {
  const { generation: _, selfLink: __, ...kept } = sent;
  if (!metadata.namespace) Reflect.deleteProperty(kept, 'namespace');
  const missing = ['name', 'namespace', ...lasting].filter((name) => (kept[name] ?? null) === null);
  const server = [...missing, 'generation'].filter((name) => metadata[name] !== undefined);
  return { ...kept, ...Object.fromEntries(server.map((name) => [name, metadata[name]])) };
}

export function finalizersOf({ metadata }: ApiObject): readonly string[] {
  return (metadata.finalizers ?? []) as readonly string[];
}
