/**
 * Writes `trivet-NAME-VERSION.update`, with which devices update themselves to this version of the image.
 * `runtime/machine/updates/format.ts` defines the format. The same parts and key always give an identical
 * file.
 */
import { open, rename, stat } from 'node:fs/promises';
import path from 'node:path';
import { encryptFrame, keyFingerprintOf } from '../../../runtime/machine/updates/encryption.ts';
import {
  encodeHead,
  encodeManifest,
  type UpdateManifest,
  type UpdatePart,
} from '../../../runtime/machine/updates/format.ts';
import type { BuildContext } from '../context.ts';
import { compressImage } from '../disk/compress.ts';
import { pieces, sha256OfFile } from '../disk/write-disk.ts';

/** A part before it is compressed. */
export interface UpdateSource {
  readonly kind: UpdatePart['kind'];
  /** Only for the kind `file`: the path in the slot's folder on the boot partition. */
  readonly path?: string;
  readonly file: string;
  /** See `compressImage`. With the cuts that the part has in the disk image, its frames are in the cache. */
  readonly cuts?: readonly number[];
}

export interface UpdateOptions extends Pick<BuildContext, 'cache' | 'workDirectory'> {
  readonly isQuick?: boolean;
  readonly output: string;
  readonly manifest: Omit<UpdateManifest, 'format' | 'encryptedFor' | 'parts'>;
  readonly sources: readonly UpdateSource[];
  /** The update key of the machines that are to install the update. Without it, the file is plain. */
  readonly updateKey?: string | undefined;
  readonly sign: (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>;
}

export async function writeUpdate(options: UpdateOptions): Promise<void> {
  const { updateKey } = options;
  const stored: string[] = [];
  const parts: UpdatePart[] = [];
  for (const [index, source] of options.sources.entries()) {
    const compressed = path.join(options.workDirectory, `part-${index}.zst`);
    const sizes = await compressImage(options.cache, source.file, compressed, {
      cuts: source.cuts,
      isQuick: options.isQuick,
    });
    const { file, frames } = await encryptPart(compressed, sizes, updateKey);
    stored.push(file);
    parts.push(await describePart(source, file, frames));
  }
  const head = await signedHead(options, parts);
  // Write to another name first, so that an interrupted build leaves no file that looks finished.
  const unfinished = `${options.output}.${process.pid}`;
  {
    await using output = await open(unfinished, 'w');
    await output.writeFile(head);
    for (const file of stored) for await (const { piece } of pieces(file)) await output.writeFile(piece);
  }
  await rename(unfinished, options.output);
}

/** Returns all bytes of an update file before its parts. */
export async function signedHead(
  { manifest, updateKey, sign }: Pick<UpdateOptions, 'manifest' | 'updateKey' | 'sign'>,
  parts: UpdatePart[],
): Promise<Buffer> {
  const signed = encodeManifest({
    format: 'trivet-update-1',
    ...manifest,
    ...(updateKey && { encryptedFor: keyFingerprintOf(updateKey) }),
    parts,
  });
  return Buffer.concat([encodeHead(signed, await sign(signed)), signed]);
}

/** Returns the file with the stored frames, and their sizes. */
async function encryptPart(compressed: string, sizes: readonly number[], updateKey: string | undefined) {
  if (updateKey === undefined) return { file: compressed, frames: sizes };
  const [file, frames] = [`${compressed}.encrypted`, [] as number[]];
  await using input = await open(compressed);
  await using output = await open(file, 'w');
  for (const size of sizes) {
    const frame = encryptFrame(updateKey, (await input.read(Buffer.allocUnsafe(size), 0, size)).buffer);
    await output.writeFile(frame);
    frames.push(frame.length);
  }
  return { file, frames };
}

async function describePart(
  source: UpdateSource,
  storedFile: string,
  frames: readonly number[],
): Promise<UpdatePart> {
  return partOfSource(source, {
    sizeBytes: (await stat(source.file)).size,
    sha256: await sha256OfFile(source.file),
    frames: [...frames],
    storedSha256: await sha256OfFile(storedFile),
  });
}

export function partOfSource(
  source: UpdateSource,
  common: Pick<UpdatePart, 'sizeBytes' | 'sha256' | 'frames' | 'storedSha256'>,
): UpdatePart {
  if (source.kind !== 'file') return { kind: source.kind, ...common };
  return { kind: 'file', path: source.path ?? path.basename(source.file), ...common };
}
