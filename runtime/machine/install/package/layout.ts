/** The files of a machine that was installed from a package (`../../updates/formats.md`). Pure. */
import path from 'node:path';

/** The entries of /usr/local/lib/trivet. Later versions must keep them, because an older one starts it. */
export const libraryNames = {
  /** The two slots, in files. */
  slots: 'slots',
  /** The unpacked slots. */
  versions: 'versions',
  /** The files of container images, by their digests. Pods outlast the version that has brought them. */
  store: 'store',
  /** A link to the running version. */
  current: 'current',
  /** A link to the version that chooses the slot: the last one that was good. */
  loader: 'loader',
  /** A link to the container images of the other slot. */
  earlierImages: 'images-earlier',
} as const;

/** The entries of a slot's archive. */
export const versionNames = {
  program: 'trivet',
  engine: 'engine',
  images: 'images',
  /** One tar archive for each entry of the store. */
  layers: 'layers',
  facts: 'image.json',
  configuration: 'config.yaml',
  manifests: 'manifests.json',
} as const;

/** Returns the target of the link `images/NAME/rootfs`. */
export function rootfsLink(layer: string): string {
  return path.posix.join('../../../..', libraryNames.store, layer, 'rootfs');
}

/** Returns the directory of an unpacked slot, relative to the library. */
export function versionDirectory(rootHash: string): string {
  return path.posix.join(libraryNames.versions, rootHash.slice(0, 16));
}
