/**
 * Checks a whole image file before anything is written: its length, its digest in SHA256SUMS, and its block
 * map.
 */
import { createHash, hash } from 'node:crypto';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { hasMediumLabel } from '../../../runtime/machine/installer/medium.ts';
import { BuildError } from '../../base/build-error.ts';
import { type BlockMap, decodeBmap, type MappedRange } from '../../base/formats/bmap/bmap.ts';
import { parseSums, sumsName } from '../../builder/disk/sums.ts';
import { sha256OfFile } from '../../builder/disk/write-disk.ts';
import { readOptional } from '../inspect/image-file.ts';
import type { ImageSource } from './image-source.ts';
import { lengthByHeader, readImageTable } from './ranges.ts';

export interface CheckedImage {
  readonly imageBytes: number;
  /** The content of the `.bmap` file beside the image. */
  readonly map: BlockMap | null;
  /** Names of the files that the image was checked against, for messages. */
  readonly checkedBy: readonly string[];
}

/**
 * @param file the path of the image file.
 * @throws BuildError `damaged-input` or `not-an-image`.
 */
export async function checkImage(
  source: ImageSource,
  file: string,
  signal: AbortSignal,
  onProgress: (doneBytes: number, totalBytes: number) => void,
): Promise<CheckedImage> {
  const isSummed = await checkSum(file);
  const map = await readMap(file);
  const checkMap = mapCheck(map?.ranges ?? [], map?.blockSize ?? 1, source.name);
  let imageBytes = 0;
  let length = 0;
  for await (const { at, bytes } of source.pieces(signal)) {
    if (at === 0) imageBytes = lengthByTable(bytes, source.name);
    checkMap(at, bytes);
    length = at + bytes.length;
    onProgress(length, imageBytes);
  }
  if (length === 0) lengthByTable(new Uint8Array(), source.name);
  checkLength(length, imageBytes, source.name);
  if (map !== null && map.imageBytes !== imageBytes)
    throw damaged(
      `The block map beside ${file} belongs to an image of another length. Fetch both again, or remove the map.`,
    );
  const checkedBy = [...(isSummed ? [sumsName] : []), ...(map === null ? [] : ['block map'])];
  return { imageBytes, map, checkedBy };
}

/**
 * The length of the image according to its partition table.
 * @throws BuildError `not-an-image` if there is no partition table.
 */
export function lengthByTable(start: Uint8Array, name: string): number {
  // xorriso writes a table with more entries than `readImageTable` reads.
  if (hasMediumLabel(start)) return lengthByHeader(start);
  try {
    readImageTable(start);
    return lengthByHeader(start);
  } catch (cause) {
    const reason = messageOf(cause);
    throw new BuildError('not-an-image', `${name} is not a disk image: ${reason}.`, { cause });
  }
}

/** @throws BuildError `damaged-input` unless the image is as long as its partition table says. */
export function checkLength(length: number, imageBytes: number, name: string): void {
  if (length < imageBytes)
    throw damaged(
      `The image ${name} was cut short: it has ${length} of ${imageBytes} bytes. Fetch it again.`,
    );
  if (length > imageBytes)
    throw damaged(
      `The image ${name} has ${length} bytes, but ${imageBytes} according to its partition table: trivet build did not make this file. Fetch the .raw or .raw.zst again.`,
    );
}

/**
 * Compares the image with SHA256SUMS beside it.
 * @returns false if there is no such file, or if it does not list the image.
 */
async function checkSum(file: string): Promise<boolean> {
  const text = await readOptional(path.join(path.dirname(file), sumsName));
  const wanted = text === null ? undefined : parseSums(text.toString()).get(path.basename(file));
  if (wanted === undefined) return false;
  if ((await sha256OfFile(file)) === wanted) return true;
  throw damaged(
    `The image ${file} does not match ${sumsName} beside it: one of them is damaged or changed. Fetch both again.`,
  );
}

async function readMap(file: string): Promise<BlockMap | null> {
  const mapFile = `${file.replace(/\.zst$/, '')}.bmap`;
  const text = await readOptional(mapFile);
  if (text === null) return null;
  try {
    return decodeBmap(text.toString(), (content) => hash('sha256', content));
  } catch (cause) {
    const reason = messageOf(cause);
    throw new BuildError(
      'damaged-input',
      `The block map ${mapFile} cannot be used: ${reason}. Fetch it again, or remove it.`,
      {
        cause,
      },
    );
  }
}

/**
 * Returns a function that takes the image's pieces in order and compares each mapped range with its digest.
 */
function mapCheck(
  ranges: readonly MappedRange[],
  blockSize: number,
  name: string,
): (at: number, bytes: Uint8Array) => void {
  let index = 0;
  let range = createHash('sha256');
  return (at, bytes) => {
    for (; index < ranges.length; index += 1) {
      const { firstBlock, lastBlock, sha256 } = ranges[index]!;
      const [from, to] = [firstBlock * blockSize, (lastBlock + 1) * blockSize];
      if (from >= at + bytes.length) return;
      range.update(bytes.subarray(Math.max(0, from - at), Math.max(0, to - at)));
      if (to > at + bytes.length) return;
      if (range.digest('hex') !== sha256)
        throw damaged(
          `The image ${name} does not match its block map between bytes ${from} and ${to}. Fetch both again.`,
        );
      range = createHash('sha256');
    }
  };
}

function damaged(message: string): BuildError {
  return new BuildError('damaged-input', message);
}
