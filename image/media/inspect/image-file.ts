/** Opens a finished image, raw or compressed, and reads the files beside it. */
import { createReadStream, createWriteStream } from 'node:fs';
import { open, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { unpackZstd } from '../../../runtime/base/encoding/unpack-zstd.ts';
import { primarySectors } from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { BuildError } from '../../base/build-error.ts';
import { type Lock, readLock } from '../../builder/packages/lock.ts';

export interface ImageFile {
  /** The name as the user gave it. */
  readonly file: string;
  /** The raw disk image: the file itself, or its decompressed copy. */
  readonly rawFile: string;
  readonly sizeBytes: number;
  readonly directory: string;
  /** The image's name without `.raw` or `.raw.zst`. All files that belong to the image have this prefix. */
  readonly baseName: string;
}

/**
 * @param workDirectory the directory for the decompressed copy of a compressed image.
 * @throws BuildError `not-an-image` when the file has another format, does not exist, or cannot be read or
 * decompressed.
 */
export async function openImageFile(file: string, workDirectory: string): Promise<ImageFile> {
  const form = /\.(qcow2|vmdk|vhdx?|ova|gce\.tar\.gz|img\.gz|iso|update|patch)$/.exec(file)?.[1];
  if (form === 'patch') {
    throw new BuildError(
      'not-an-image',
      `${file}: this command reads only .raw and .raw.zst files. Machines check a patch before they install it. To see what it is for: trivet inspect ${file}`,
    );
  }
  if (/\.(run|deb|rpm)$/.test(file))
    throw new BuildError(
      'not-an-image',
      `${file} is a package for an existing Linux system, not a disk image: see docs/linux-hosts.md.`,
    );
  if (form !== undefined) {
    throw new BuildError(
      'not-an-image',
      `${file}: this command reads only .raw and .raw.zst files. Name one of them. To check the .${form} file, compare it with its digest in SHA256SUMS.`,
    );
  }
  const isCompressed = file.endsWith('.zst');
  const rawFile = isCompressed ? path.join(workDirectory, 'disk.raw') : file;
  try {
    if (isCompressed) {
      await pipeline(createReadStream(file), unpackZstd, createWriteStream(rawFile));
    }
    const { size } = await stat(rawFile);
    const baseName = path
      .basename(file)
      .replace(/\.zst$/, '')
      .replace(/\.raw$/, '');
    return { file, rawFile, sizeBytes: size, directory: path.dirname(file), baseName };
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const reason =
      code === 'ENOENT'
        ? 'there is no such file'
        : isCompressed
          ? `it is damaged or not complete (${message}): fetch it again`
          : message;
    throw new BuildError('not-an-image', `${file} is not an image: ${reason}.`, { cause });
  }
}

/**
 * Reads `sectors` sectors from `firstLba` on, or fewer at the end of the image. A negative `firstLba` counts
 * from the end.
 */
export async function readSectors(image: ImageFile, firstLba: number, sectors: number): Promise<Buffer> {
  await using handle = await open(image.rawFile);
  const at = firstLba * sectorSize + (firstLba < 0 ? image.sizeBytes : 0);
  const bytes = Buffer.alloc(sectors * sectorSize);
  const { bytesRead } = await handle.read(bytes, 0, bytes.length, Math.max(0, at));
  return bytes.subarray(0, bytesRead);
}

/** Reads the master boot record, the primary GPT header and the partition entries. */
export function readPrimaryTable(image: ImageFile): Promise<Buffer> {
  return readSectors(image, 0, primarySectors);
}

/** Reads the lock file beside the image. Null when there is none. */
export async function lockBeside(image: ImageFile): Promise<Lock | null> {
  const file = pathBesideImage(image, '.lock.json');
  return (await readOptional(file)) === null ? null : readLock(file);
}

export function pathBesideImage(image: ImageFile, extension: string): string {
  return path.join(image.directory, `${image.baseName}${extension}`);
}

/** Returns null when the file does not exist. */
export function readOptional(file: string): Promise<Buffer | null> {
  return readFile(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw error;
  });
}
