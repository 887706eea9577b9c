/**
 * Writes `trivet-NAME-VERSION.update`, with which devices update themselves to this version of the image.
 * `runtime/machine/updates/format.ts` defines the format. The same parts and key always give an identical
 * file.
 */
import { createHash } from 'node:crypto';
import { type FileHandle, open, stat } from 'node:fs/promises';
import path from 'node:path';
import { encryptFrame, keyFingerprintOf } from '../../../runtime/machine/updates/encryption.ts';
import {
  encodeHead,
  encodeManifest,
  type UpdateManifest,
  type UpdatePart,
} from '../../../runtime/machine/updates/format.ts';
import type { BuildContext } from '../context.ts';
import { compressedFrames } from '../disk/compress.ts';
import { writeAtomically } from '../disk/write-atomically.ts';
import { pieces, sha256OfFile } from '../disk/write-disk.ts';

/** A part before it is compressed. */
export interface UpdateSource {
  readonly kind: UpdatePart['kind'];
  /** Only for the kind `file`: the path in the slot's folder on the boot partition. */
  readonly path?: string;
  readonly file: string;
  /** See `CompressOptions`. With the same cuts as in the disk image, the frames are in the cache. */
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
  const storedFile = path.join(options.workDirectory, 'parts');
  const parts: UpdatePart[] = [];
  {
    await using stored = await open(storedFile, 'w');
    for (const source of options.sources) parts.push(await storePart(options, source, stored));
  }
  const head = await signedHead(options, parts);
  await writeAtomically(options.output, async (output) => {
    await output.writeFile(head);
    for await (const { piece } of pieces(storedFile)) await output.writeFile(piece);
  });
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

/** Appends the part's frames to `stored`, and describes the part. */
async function storePart(
  { cache, isQuick, updateKey }: UpdateOptions,
  source: UpdateSource,
  stored: FileHandle,
): Promise<UpdatePart> {
  const [hash, frames] = [createHash('sha256'), [] as number[]];
  for await (const compressed of compressedFrames(cache, source.file, { cuts: source.cuts, isQuick })) {
    const frame = encryptFrame(updateKey, compressed);
    await stored.writeFile(frame);
    hash.update(frame);
    frames.push(frame.length);
  }
  return partOfSource(source, {
    sizeBytes: (await stat(source.file)).size,
    sha256: await sha256OfFile(source.file),
    frames,
    storedSha256: hash.digest('hex'),
  });
}

export function partOfSource(
  source: UpdateSource,
  common: Pick<UpdatePart, 'sizeBytes' | 'sha256' | 'frames' | 'storedSha256'>,
): UpdatePart {
  if (source.kind !== 'file') return { kind: source.kind, ...common };
  return { kind: 'file', path: source.path ?? path.basename(source.file), ...common };
}
