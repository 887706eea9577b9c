/** Lists the objects of a local cluster with their types. */
import type { Typed } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import type { Listed } from '../../../runtime/kubernetes/client/api-client.ts';
import { pathOf } from '../../../runtime/kubernetes/client/object-ref.ts';

/** The items of a built-in kind have no `kind` and no `apiVersion`. */
export async function listAll<Type>(read: (path: string) => Promise<unknown>, of: Listed<Type>) {
  const query = of.labelSelector ? `?labelSelector=${of.labelSelector}` : '';
  const list = (await read(`${pathOf(of, of)}${query}`)) as { items?: readonly Typed<Type>[] } | null;
  return list?.items ?? [];
}
