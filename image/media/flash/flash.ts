/** Writes an image to a disk: reads its partition table, opens the disk, writes, and reads back. */

import type { ByteRange } from '../../../runtime/base/formats/fat/used.ts';
import { hasMediumLabel } from '../../../runtime/machine/installer/medium.ts';
import { BuildError } from '../../base/build-error.ts';
import type { BlockMap } from '../../base/formats/bmap/bmap.ts';
import { type BootConfig, withBootConfig } from './boot-config.ts';
import { lengthByTable } from './check-image.ts';
import type { ImageSource, Piece } from './image-source.ts';
import { imageRanges, readImageTable, sizeOf, zeroRanges } from './ranges.ts';
import type { Target } from './target.ts';
import { compareTarget, writeImage } from './write-image.ts';

export type FlashPhase = 'writing' | 'reading back';

export interface FlashOptions {
  readonly source: ImageSource;
  readonly map: BlockMap | null;
  readonly config: BootConfig | null;
  /** The target's name, for messages. */
  readonly targetPath: string;
  /** The space that must remain after the image so that a machine can start. */
  readonly roomBytes: number;
  /** Called when the size of the image is known. */
  readonly openTarget: (imageBytes: number) => Promise<Target>;
  readonly signal: AbortSignal;
  readonly onProgress: (phase: FlashPhase, doneBytes: number, totalBytes: number) => void;
}

export interface FlashResult {
  readonly imageBytes: number;
  /** The number of bytes written to the device. */
  readonly writtenBytes: number;
  /** The number of bytes read back and found equal. */
  readonly comparedBytes: number;
  /** Whether the data were read back from the medium, not from this machine's cache. */
  readonly isReadFromMedium: boolean;
}

/** @throws BuildError; with the code `interrupted` if the signal aborts. */
export async function flashImage(options: FlashOptions): Promise<FlashResult> {
  let target: Target | null = null;
  const all = options.source.pieces(options.signal);
  try {
    const { start, pieces } = await begin(all);
    const imageBytes = lengthByTable(start, options.source.name);
    const esp = options.config === null ? null : bootPartition(start, options.source.name);
    target = await openWithRoom(imageBytes, options);
    const content = esp && options.config ? withBootConfig(pieces, esp, options.config) : pieces;
    return await writeAndCompare(content, target, imageBytes, esp, options);
  } catch (error) {
    throw await explain(error, target, options);
  } finally {
    await target?.close();
    await all.return(undefined);
  }
}

async function writeAndCompare(
  pieces: AsyncIterable<Piece>,
  target: Target,
  imageBytes: number,
  esp: ByteRange | null,
  { map, source, signal, onProgress }: FlashOptions,
): Promise<FlashResult> {
  const ranges = imageRanges(imageBytes, map, esp === null ? [] : [esp]);
  const zeros = zeroRanges(imageBytes, target.sizeBytes);
  const total = sizeOf(ranges) + sizeOf(zeros);
  const written = await writeImage(pieces, {
    target,
    imageBytes,
    ranges,
    zeros,
    signal,
    imageName: source.name,
    onProgress: (done) => onProgress('writing', done, total),
  });
  const isReadFromMedium = await compareTarget(written.parts, {
    target,
    signal,
    onProgress: (done) => onProgress('reading back', done, total),
  });
  return {
    imageBytes,
    writtenBytes: written.bytes,
    comparedBytes: sizeOf(written.parts),
    isReadFromMedium,
  };
}

/** Reads the first piece. Returns this piece, and a generator of all pieces, including the first. */
async function begin(
  rest: AsyncGenerator<Piece>,
): Promise<{ readonly start: Buffer; readonly pieces: AsyncGenerator<Piece> }> {
  const { value } = await rest.next();
  // Copy the piece, because the generator reuses its buffer.
  const start = Buffer.from(value?.bytes ?? []);
  const pieces = async function* (): AsyncGenerator<Piece> {
    yield { at: 0, bytes: start };
    yield* rest;
  };
  return { start, pieces: pieces() };
}

function bootPartition(start: Uint8Array, name: string): ByteRange {
  if (hasMediumLabel(start))
    throw new BuildError(
      'usage',
      `${name} is an installer: add settings with "trivet prepare-installer", and flash the result without them.`,
    );
  const esp = readImageTable(start).partitions.find((partition) => partition.name === 'esp');
  if (esp === undefined)
    throw new BuildError(
      'not-an-image',
      `${name} has no boot partition ("esp") to which --config could write.`,
    );
  return { from: esp.firstLba * 512, to: (esp.firstLba + esp.sectors) * 512 };
}

async function openWithRoom(imageBytes: number, { openTarget, roomBytes }: FlashOptions): Promise<Target> {
  const target = await openTarget(imageBytes);
  if (target.sizeBytes >= imageBytes + roomBytes) return target;
  await target.close();
  const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;
  const has = `${Math.floor(target.sizeBytes / 2 ** 20)} MiB`;
  const room =
    target.sizeBytes < imageBytes ? '' : `, and a machine needs ${mebibytes(roomBytes)} more for its data`;
  throw new BuildError(
    'device',
    `${target.path} is too small: it has ${has} and the image needs ${mebibytes(imageBytes)}${room}. Nothing was written. Use a larger one.`,
  );
}

/**
 * Extends the error message with the state of the target. Once the target has been opened, it counts as
 * incomplete, because writing may have begun.
 */
async function explain(error: unknown, target: Target | null, options: FlashOptions): Promise<unknown> {
  const path = options.targetPath;
  const isStopped = options.signal.aborted;
  if (target === null)
    return isStopped ? new BuildError('interrupted', `Stopped. Nothing was written to ${path}.`) : error;
  const state = (await target.discard())
    ? `The incomplete file ${path} was removed.`
    : `${path} is incomplete and does not boot: flash it again.`;
  if (isStopped) return new BuildError('interrupted', `Stopped. ${state}`);
  if (!(error instanceof BuildError)) return error;
  return new BuildError(error.code, `${error.message}\n${state}`, { cause: error });
}
