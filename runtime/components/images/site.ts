/** The store, the catalog and the members, which all parts of this component share. */

import path from 'node:path';
import { readDiskSpace } from '../../base/files/disk-space.ts';
import type { NodeObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { isWitnessNode } from '../../kubernetes/api/witness-node.ts';
import { type OwnEngine, readOwnEngine } from '../../kubernetes/node/repair/engine-files.ts';
import type { ComponentContext } from '../component.ts';
import { ImageError } from './image-error.ts';
import { BlobStore } from './store/blob-store.ts';
import { Catalog } from './store/catalog.ts';
import { KeptImages } from './store/kept-images.ts';

export interface ImageSite extends ComponentContext {
  readonly blobs: BlobStore;
  readonly catalog: Catalog;
  readonly kept: KeptImages;
  /** Null while Trivet's containerd does not run. */
  readonly engine: () => (OwnEngine & { readonly socket: string }) | null;
}

export function openSite(context: ComponentContext, readSpace = readDiskSpace): ImageSite {
  const { dataDirectory, containers } = context.config();
  const root = path.join(dataDirectory, 'site-images');
  return {
    ...context,
    blobs: new BlobStore(root, () => readSpace(dataDirectory), context.clock.now),
    catalog: new Catalog(`${root}.json`, context),
    kept: new KeptImages(path.join(dataDirectory, 'system-images.json')),
    engine: () => {
      const own = context.runningNode() && readOwnEngine(path.dirname(containers.engine));
      return own && { ...own, socket: containers.engine };
    },
  };
}

export function sharingOf({ config }: ImageSite) {
  return config().cluster.imageSharing ?? 'copies';
}

export function requireQuorum({ serving, members }: ImageSite): void {
  if (serving.obstacle !== null || members.known() === null)
    throw new ImageError('unavailable', 'This node reaches no quorum: see "trivet status".');
}

/** The names of all members but witnesses, in the same order on every node. Empty without a quorum. */
export function memberNames({ serving, members }: ImageSite): readonly string[] {
  return serving.obstacle === null
    ? (members.known() ?? []).flatMap(({ name, isWitness }) => (isWitness ? [] : name)).sort()
    : [];
}

export function onlinePeers(site: ImageSite): readonly string[] {
  return memberNames(site).filter((name) => name !== site.nodeName() && site.members.isOnline(name));
}

/** Returns the platforms of the nodes that can run pods. */
export function platformsOf(nodes: readonly NodeObject[]): string[] {
  const architectures = nodes
    .filter((node) => !isWitnessNode(node))
    .flatMap(({ status }) => status?.nodeInfo?.architecture || []);
  return [...new Set(architectures)].map((name) => `linux/${name}`);
}
