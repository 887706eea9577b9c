/**
 * Computes the digest by which a build identifies an archive. Released builds have recorded these digests.
 */
import type { ConvertedImage } from '../../../runtime/base/image-archive/docker-archive.ts';
import { nameAnnotation } from '../../../runtime/base/image-archive/image-archive.ts';
import { openLayout } from './oci-layout.ts';
import { digestOf } from './write-image.ts';

/**
 * Returns the digest of the image in an archive. If the archive has several, as for several architectures,
 * returns the digest of their index.
 * @throws BuildError `recipe`
 */
export async function archiveDigest(path: string): Promise<string> {
  await using stack = new AsyncDisposableStack();
  const { manifests, origin } = await openLayout(path, stack);
  const isSingle = manifests.length === 1;
  if (origin.format === 'oci')
    return isSingle ? manifests[0]!.digest : digestOf(origin.index.read(0, origin.index.size));
  const entries = origin.images.map(entryOf);
  return isSingle ? entries[0]!.digest : digestOfJson({ manifests: entries });
}

/** Docker's old format has no manifest, so the digests of the parts stand for it. */
function entryOf({ config, layers, tags }: ConvertedImage) {
  const parts = { config: { digest: config.digest }, layers: layers.map(({ digest }) => ({ digest })) };
  return { digest: digestOfJson(parts), annotations: { [nameAnnotation]: tags[0] } };
}

function digestOfJson(value: object): string {
  return digestOf(Buffer.from(JSON.stringify(value)));
}
