/** Prepares containerd for blobs from this node's store. */

import { randomUUID } from '../../../base/host/random.ts';
import { ContainerdApi } from '../../../kubernetes/node/engine/containerd-api.ts';
import { unless } from '../../../kubernetes/node/engine/cri-error.ts';
import { ImageError } from '../image-error.ts';
import type { Blob } from '../manifest.ts';
import type { ImageSite } from '../site.ts';
import { dropUnwanted } from '../store/keep-copies.ts';

const anyLease = 'trivet-import-';
const ownLease = `${anyLease}${randomUUID().slice(0, 8)}-`;

/** Until `stack` is disposed, a lease protects what the client writes. */
export async function openImport(site: ImageSite, stack: AsyncDisposableStack) {
  const engine = site.engine();
  if (engine === null)
    throw new ImageError(
      'unavailable',
      'This node does not use Trivet’s own containerd: pull the image instead.',
    );
  const id = `${ownLease}${randomUUID()}`;
  const api = stack.adopt(new ContainerdApi(engine.socket, id), (opened) => opened.close());
  const remove = async (lease: string) =>
    void (await unless('notFound', api.call('deleteLease', { id: lease })));
  await api.call('createLease', { id });
  stack.defer(() => remove(id));
  // An earlier agent may have ended during an import.
  for (const lease of (await api.call('listLeases', {})).leases)
    if (lease.id.startsWith(anyLease) && !lease.id.startsWith(ownLease)) await remove(lease.id);
  return { api, engine: { ...engine, keptBlobs: site.blobs.directory } };
}

/** Deletes blobs from the store that were fetched only for containerd. */
export async function dropStaged(site: ImageSite, blobs: readonly Blob[]): Promise<void> {
  const digests = blobs.map(({ digest }) => digest);
  for (const digest of digests) site.blobs.release(digest);
  await dropUnwanted(site, digests);
}
