/**
 * Writes a container image with one layer (OCI image specification): the layer, its configuration and its
 * manifest. In the appliance's root file system, the layer is unpacked. The other files are copied unchanged,
 * so containerd can store them under their digests.
 */
import { createHash } from 'node:crypto';
import { stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { DirectoryNode } from '../../base/file-tree/file-tree.ts';
import { writeArchive } from '../../base/file-tree/write-archive.ts';
import type { BuildContext } from '../context.ts';

/** The field `config` of an image's configuration: how its containers run by default. */
export interface RunSettings {
  readonly Entrypoint?: readonly string[] | null;
  readonly Cmd?: readonly string[] | null;
  readonly Env?: readonly string[] | null;
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly [other: string]: unknown;
}

export interface ImageContent {
  readonly root: DirectoryNode;
  readonly settings: RunSettings;
  /** The variant of the processor, such as `v8`. */
  readonly variant?: string;
  /** Further names for pods, with a tag from its content, or with the digests that it had in its registry. */
  readonly aliases?: readonly string[];
}

export interface ImageOptions extends Pick<BuildContext, 'architecture' | 'sourceDateEpoch'> {
  /** The complete name under which pods use the image, such as `trivet.local/web:1`. */
  readonly reference: string;
  /** An existing directory for the files. */
  readonly output: string;
}

/** The files of an image in the builder's cache. The root file system gets all of them except the layer. */
export const imageFiles = {
  layer: 'layer.tar',
  config: 'config.json',
  manifest: 'manifest.json',
  description: 'image.json',
} as const;

const mediaType = (name: string): string => `application/vnd.oci.image.${name}`;

export async function writeImage(content: ImageContent, options: ImageOptions): Promise<void> {
  const { reference, architecture, sourceDateEpoch, output } = options;
  const layerFile = path.join(output, imageFiles.layer);
  const diffId = `sha256:${await writeArchive(content.root, layerFile, sourceDateEpoch)}`;
  const config = JSON.stringify({
    created: new Date(sourceDateEpoch * 1000).toISOString().replace('.000', ''),
    architecture: architecture.debian,
    ...(content.variant === undefined ? {} : { variant: content.variant }),
    os: 'linux',
    config: content.settings,
    rootfs: { type: 'layers', diff_ids: [diffId] },
  });
  const layerSize = (await stat(layerFile)).size;
  const manifest = JSON.stringify({
    schemaVersion: 2,
    mediaType: mediaType('manifest.v1+json'),
    config: {
      mediaType: mediaType('config.v1+json'),
      digest: digestOf(config),
      size: Buffer.byteLength(config),
    },
    layers: [{ mediaType: mediaType('layer.v1.tar'), digest: diffId, size: layerSize }],
  });
  // The content of `image.json`. All digests have the form `sha256:HEX`.
  const description = {
    format: 1,
    reference,
    ...(content.aliases && { aliases: content.aliases }),
    digest: digestOf(manifest),
    // containerd uses this digest as the image's id.
    configDigest: digestOf(config),
    diffId,
  };
  await writeFile(path.join(output, imageFiles.config), config);
  await writeFile(path.join(output, imageFiles.manifest), manifest);
  await writeFile(path.join(output, imageFiles.description), `${JSON.stringify(description, null, 2)}\n`);
}

export function digestOf(bytes: string | Uint8Array): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}
