/**
 * Reads the parts of an archive or of a pulled image for a build. Every part is checked against its digest.
 */
import { createHash, type Hash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { Duplex, PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import type * as z from 'zod';
import { unpackZstd } from '../../../runtime/base/encoding/unpack-zstd.ts';
import { ArchiveError, exportAdvice } from '../../../runtime/base/image-archive/archive-error.ts';
import {
  compressionOf,
  decompress,
  layerCompressionOf,
} from '../../../runtime/base/image-archive/compression.ts';
import { type Content, contentOfFile, piecesOf } from '../../../runtime/base/image-archive/content.ts';
import {
  blobName,
  type Descriptor,
  type ImageArchive,
  openImageArchive,
  parseDocument,
} from '../../../runtime/base/image-archive/image-archive.ts';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { BuildError } from '../../base/build-error.ts';
import { type Cache, cached, openCache } from '../../base/cache/cache.ts';
import { sha256OfFile } from '../disk/write-disk.ts';

export interface OciLayout extends Pick<ImageArchive, 'manifests' | 'find'> {
  /** The name for error messages. */
  readonly path: string;
  /** Whether the builder has made the file itself, so that its layers need no check and no copy. */
  readonly isOwn?: boolean;
}

/** The stage of the cache with the results of container engines. */
export const builtStage = 'built-images';
const maxDocumentBytes = 2 ** 24;

/**
 * An image with several tags is listed once. The parts stay readable until `stack` is disposed.
 * @throws BuildError `recipe`
 */
export async function openLayout(
  path: string,
  stack: AsyncDisposableStack,
): Promise<OciLayout & ImageArchive> {
  const archive = await openImageArchive(await plainPathOf(path), stack, maxDocumentBytes).catch((cause) =>
    rethrow(path, cause),
  );
  const manifests = [...new Map(archive.manifests.map((one) => [one.digest, one])).values()];
  if (manifests.length === 0) throw problem(path, `it is not a container image. ${exportAdvice}`);
  return { ...archive, manifests, path, isOwn: isBuilt(path) };
}

function isBuilt(file: string): boolean {
  return path.dirname(path.dirname(path.resolve(file))) === path.resolve(openCache().directory, builtStage);
}

async function plainPathOf(path: string): Promise<string> {
  const status = await stat(path).catch((cause) => {
    throw problem(path, 'there is no such file (the path is relative to the recipe)', { cause });
  });
  if (status.isDirectory()) return path;
  if (!status.isFile())
    throw problem(path, 'it must be a file or a directory, because a build reads it twice');
  return plainArchive(path, openCache()).catch((cause) => {
    throw problem(path, `it cannot be unpacked: ${messageOf(cause)}`, { cause });
  });
}

/** Reads a part of the layout that is JSON. */
export async function readDocument<T>(
  layout: OciLayout,
  { digest }: Pick<Descriptor, 'digest'>,
  schema: z.ZodType<T>,
): Promise<T> {
  const [name, content] = [blobName(digest), partOf(layout, digest)];
  const hash = createHash('sha256');
  for await (const piece of piecesOf(content)) hash.update(piece);
  checkDigest(layout, name, digest, hash.digest('hex'));
  try {
    return parseDocument(name, content, schema, maxDocumentBytes);
  } catch (cause) {
    rethrow(layout.path, cause);
  }
}

export interface Layer {
  readonly digest: string;
  /** The digest of the decompressed layer, from the image's configuration. */
  readonly diffId: string;
}

/** Writes a layer to `output`, decompressed. */
export async function extractLayer(
  layout: OciLayout,
  { digest, diffId }: Layer,
  output: string,
): Promise<void> {
  const name = blobName(digest);
  const content = partOf(layout, digest);
  const [packed, unpacked] = [createHash('sha256'), createHash('sha256')];
  await pipeline(
    piecesOf(content),
    addingTo(packed),
    decompressorOf(content),
    addingTo(unpacked),
    createWriteStream(output),
  ).catch((cause) => {
    throw problem(layout.path, `its layer ${name} cannot be unpacked: ${messageOf(cause)}`, { cause });
  });
  checkDigest(layout, name, digest, packed.digest('hex'));
  if (diffId !== `sha256:${unpacked.digest('hex')}`)
    throw problem(
      layout.path,
      `its layer ${name} does not match rootfs.diff_ids after unpacking. Export the image again, with gzip, zstd or no compression`,
    );
}

/** Returns a step of a pipeline that adds all bytes to the hash. */
function addingTo(hash: Hash) {
  return async function* (pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const piece of pieces) {
      hash.update(piece);
      yield piece;
    }
  };
}

export function decompressorOf(layer: Content): Duplex {
  const format = layerCompressionOf(layer);
  if (format === null) return new PassThrough();
  return format === 'gzip' ? createGunzip() : Duplex.from(unpackZstd);
}

export function partOf({ path, find }: OciLayout, digest: string): Content {
  const content = find(digest);
  if (content === null) throw problem(path, `it lacks the part ${blobName(digest)}`);
  return content;
}

function rethrow(path: string, cause: unknown): never {
  throw cause instanceof ArchiveError ? problem(path, cause.reason, { cause }) : cause;
}

function checkDigest(layout: OciLayout, name: string, wanted: string, hex: string): void {
  if (wanted !== `sha256:${hex}`) throw problem(layout.path, `${name} is damaged: its digest differs`);
}

/** An error about an archive that the recipe names. */
export function problem(path: string, text: string, options?: ErrorOptions): BuildError {
  return new BuildError('recipe', `images: the archive ${path} cannot be used: ${text}.`, options);
}

/** Returns the file itself if it is not compressed. */
async function plainArchive(file: string, cache: Cache): Promise<string> {
  const content = contentOfFile(file);
  const format = compressionOf(content);
  if (format === null) return file;
  const name = 'image.tar';
  const directory = await cached(cache, 'image-archives', await sha256OfFile(file), (output) =>
    pipeline(decompress(content, format), createWriteStream(path.join(output, name))),
  );
  return path.join(directory, name);
}
