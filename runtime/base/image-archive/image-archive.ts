/**
 * Opens container images that other tools have written: an OCI layout (OCI image specification, "Image
 * Layout"), or the older format of `docker save`. Recipes, `trivet image load` and fleets all use this
 * reader.
 */

import { randomUUID } from 'node:crypto';
import { closeSync, createReadStream, openSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import * as z from 'zod';
import { messageOf } from '../message-of.ts';
import { ArchiveError, exportAdvice } from './archive-error.ts';
import { compressionOf, decompress } from './compression.ts';
import { type Content, contentOfFile, contentOfOpenFile } from './content.ts';
import { type ConvertedImage, convertDockerArchive, savedImagesSchema } from './docker-archive.ts';
import { type ArchiveFiles, filesIn } from './tar-files.ts';

const descriptorSchema = z.object({
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/),
  // An incomplete platform does no harm, because the image's configuration names the platform too.
  platform: z
    .object({ os: z.string(), architecture: z.string(), variant: z.string().optional() })
    .optional()
    .catch(undefined),
  annotations: z.record(z.string(), z.string()).optional(),
});
export const indexSchema = z.object({ manifests: z.array(descriptorSchema) });
export type Descriptor = z.infer<typeof descriptorSchema>;

/** The annotation with the name or the tag of an image. */
export const nameAnnotation = 'org.opencontainers.image.ref.name';

export interface ImageArchive {
  /** An entry for each name of each image. Empty if the archive has neither of the two formats. */
  readonly manifests: readonly Descriptor[];
  /** Returns a part, or null. The caller must check the digest while it reads the part. */
  readonly find: (digest: string) => Content | null;
  readonly origin:
    | { readonly format: 'oci'; readonly index: Content }
    | { readonly format: 'docker'; readonly images: readonly ConvertedImage[] };
}

/**
 * The parts stay readable until `stack` is disposed.
 * @param file a directory, a pipe or a tar archive, which may be compressed
 * @param maxDocumentBytes a longer list of images is refused, because it is read into memory
 * @throws ArchiveError
 */
export async function openImageArchive(
  file: string,
  stack: AsyncDisposableStack,
  maxDocumentBytes: number,
): Promise<ImageArchive> {
  const files = await openFiles(file, stack);
  const [index, list] = [files('index.json'), files('manifest.json')];
  try {
    if (index !== null) {
      const { manifests } = parseDocument('index.json', index, indexSchema, maxDocumentBytes);
      return { manifests, find: (digest) => files(blobName(digest)), origin: { format: 'oci', index } };
    }
  } catch (error) {
    // Since version 25, Docker writes both lists.
    if (list === null) throw error;
  }
  return fromDocker(
    files,
    list ? parseDocument('manifest.json', list, savedImagesSchema, maxDocumentBytes) : [],
  );
}

async function fromDocker(
  files: ArchiveFiles,
  saved: z.infer<typeof savedImagesSchema>,
): Promise<ImageArchive> {
  const { images, blobs } = await convertDockerArchive(files, saved);
  const manifests = images.flatMap(({ digest, tags }): Descriptor[] =>
    tags.length === 0
      ? [{ digest }]
      : tags.map((tag) => ({ digest, annotations: { [nameAnnotation]: tag } })),
  );
  return { manifests, find: (digest) => blobs.get(digest) ?? null, origin: { format: 'docker', images } };
}

export function blobName(digest: string): string {
  return `blobs/${digest.replace(':', '/')}`;
}

/** Reads a part that is JSON. @throws ArchiveError */
export function parseDocument<Value>(
  name: string,
  content: Content,
  schema: z.ZodType<Value>,
  maxBytes: number,
): Value {
  if (content.size > maxBytes) throw new ArchiveError(`its part ${name} is too long for a description`);
  try {
    return schema.parse(JSON.parse(content.read(0, content.size).toString()));
  } catch (cause) {
    const issue = cause instanceof z.ZodError ? cause.issues[0] : undefined;
    const reason = issue ? `${issue.path.join('.')}: ${issue.message}` : messageOf(cause);
    throw new ArchiveError(`its part ${name} is damaged (${reason}): export the image again`, { cause });
  }
}

/** The files stay readable until `stack` is disposed. @throws ArchiveError */
async function openFiles(file: string, stack: AsyncDisposableStack): Promise<ArchiveFiles> {
  const found = statSync(file, { throwIfNoEntry: false });
  if (found === undefined) throw new ArchiveError(`there is no such file. ${exportAdvice}`);
  if (found.isDirectory())
    return (name) => {
      const inside = path.join(file, path.posix.resolve('/', name));
      return statSync(inside, { throwIfNoEntry: false })?.isFile() ? contentOfFile(inside) : null;
    };
  const raw = found.isFile()
    ? { ...contentOfOpenFile(stack.adopt(openSync(file, 'r'), closeSync)), place: { file, offset: 0 } }
    : await spool(createReadStream(file), stack);
  const format = compressionOf(raw);
  const plain = format === null ? raw : await spool(decompress(raw, format), stack);
  try {
    return filesIn(plain);
  } catch (cause) {
    const expected = 'It must be a tar archive, plain or compressed with gzip, zstd, xz or bzip2';
    throw new ArchiveError(`${messageOf(cause)}. ${expected}. ${exportAdvice}`, { cause });
  }
}

/** The file has no name, so that it goes with this process. It is not in /tmp, which is often in memory. */
async function spool(pieces: AsyncIterable<Buffer>, stack: AsyncDisposableStack): Promise<Content> {
  const directory = process.env.TMPDIR || (process.platform === 'linux' ? '/var/tmp' : tmpdir());
  const file = path.join(directory, `trivet-${randomUUID()}`);
  try {
    const descriptor = stack.adopt(openSync(file, 'wx+', 0o600), closeSync);
    rmSync(file);
    for await (const piece of pieces) writeFileSync(descriptor, piece);
    return contentOfOpenFile(descriptor);
  } catch (error) {
    const { syscall, code } = error as NodeJS.ErrnoException;
    throw new ArchiveError(
      syscall === undefined
        ? `it cannot be unpacked (${messageOf(error)}). ${exportAdvice}`
        : `it cannot be unpacked into ${directory} (${code}): set TMPDIR to a directory with enough space`,
    );
  }
}
