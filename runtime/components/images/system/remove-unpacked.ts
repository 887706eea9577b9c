/** Removes the files that containerd has unpacked from copies that are gone, unless a container uses them. */

import { withClient, withLease } from '../../../kubernetes/node/engine/containerd-api.ts';
import { openCriClient } from '../../../kubernetes/node/engine/cri-client.ts';
import { unless } from '../../../kubernetes/node/engine/cri-error.ts';
import { systemCopyLabel } from '../../../kubernetes/node/images/site-source.ts';
import type { ImageSite } from '../site.ts';
import type { SiteImage } from '../store/record.ts';

export async function removeUnpacked(site: ImageSite, copies: readonly SiteImage[]): Promise<void> {
  const socket = site.engine()?.socket;
  if (socket === undefined) return;
  const { images } = await withClient(socket, (api) => api.call('listImages', {}));
  const gone = images.filter(
    ({ labels, target }) =>
      labels[systemCopyLabel] && !copies.some(({ manifests }) => manifests[0] === target?.digest),
  );
  if (gone.length === 0) return;
  const cri = openCriClient(socket);
  const { containers } = await cri.listContainers({}).finally(() => cri.close());
  const used = gone.filter(({ name }) => containers.some(({ imageRef }) => imageRef === name));
  const unused = gone.filter(({ target }) => !used.some((one) => one.target?.digest === target?.digest));
  if (unused.length === 0) return;
  await withLease(socket, 'trivet-copies', async (api) => {
    for (const { name } of unused) await unless('notFound', api.call('deleteImage', { name }));
  });
}
