/** Reads the content of a container image from an OCI archive, and merges its layers. */

import path from 'node:path';
import * as z from 'zod';
import { layerCompressionOf } from '../../../runtime/base/image-archive/compression.ts';
import { messageOf } from '../../../runtime/base/message-of.ts';
import type { Architecture } from '../../base/architecture.ts';
import { applyArchive } from '../../base/file-tree/apply-archive.ts';
import { newDirectory } from '../../base/file-tree/file-tree.ts';
import { chooseImage } from './choose-image.ts';
import { extractLayer, type OciLayout, openLayout, partOf, problem, readDocument } from './oci-layout.ts';
import type { ImageContent } from './write-image.ts';

const configSchema = z.object({
  rootfs: z.object({ diff_ids: z.array(z.string()).nullish() }),
  variant: z.string().optional(),
  config: z.record(z.string(), z.unknown()).nullish(),
});

export interface ArchiveImageOptions {
  readonly file: string;
  readonly architecture: Architecture;
  /** A directory for the unpacked layers. They must stay until the image has been written. */
  readonly workDirectory: string;
}

/** @throws BuildError `recipe` when the archive is damaged, or has no image for the architecture. */
export async function readArchiveImage(options: ArchiveImageOptions): Promise<ImageContent> {
  await using stack = new AsyncDisposableStack();
  return await mergeLayers(await openLayout(options.file, stack), options);
}

export async function mergeLayers(
  layout: OciLayout,
  { architecture, workDirectory }: Omit<ArchiveImageOptions, 'file'>,
): Promise<ImageContent> {
  const file = layout.path;
  const manifest = await chooseImage(layout, architecture);
  const { config, variant, rootfs } = await readDocument(layout, manifest.config, configSchema);
  const [layers, diffIds] = [manifest.layers ?? [], rootfs.diff_ids ?? []];
  if (layers.length !== diffIds.length)
    throw problem(
      file,
      `the number of its layers is ${layers.length}, but rootfs.diff_ids lists ${diffIds.length}. Export the image again`,
    );
  const root = newDirectory();
  for (const [index, layer] of layers.entries()) {
    const content = partOf(layout, layer.digest);
    const place = layout.isOwn && layerCompressionOf(content) === null && content.place;
    const archive = place ? { ...place, sizeBytes: content.size } : path.join(workDirectory, `${index}.tar`);
    if (typeof archive === 'string')
      await extractLayer(layout, { ...layer, diffId: diffIds[index]! }, archive);
    try {
      applyArchive(root, archive, { keepsDirectoryLinks: false });
    } catch (cause) {
      throw problem(file, `its layer ${layer.digest} cannot be unpacked: ${messageOf(cause)}`, { cause });
    }
  }
  return { root, settings: config ?? {}, ...(variant === undefined ? {} : { variant }) };
}
