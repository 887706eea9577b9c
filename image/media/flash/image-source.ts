/**
 * Reads an image in pieces, from a file or standard input. Detects from the first bytes whether the image is
 * raw or compressed with zstd.
 */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { addAbortSignal, type Readable } from 'node:stream';
import { isZstd, unpackZstd, zstdMagicBytes } from '../../../runtime/base/encoding/unpack-zstd.ts';
import { inBlocks } from '../../../runtime/machine/updates/slot-writer.ts';
import { BuildError } from '../../base/build-error.ts';

export interface Piece {
  readonly at: number;
  /** Valid until the next piece is requested. */
  readonly bytes: Buffer;
}

export interface ImageSource {
  /** The image's name, for messages. */
  readonly name: string;
  /** The file's path; null for standard input, which can be read only once. */
  readonly file: string | null;
  pieces(signal: AbortSignal): AsyncGenerator<Piece>;
}

const pieceSize = 4 * 2 ** 20;
/** Common formats that are not supported, with the program that unpacks them. */
const otherKinds = [
  ['1f8b', 'gzip', 'gunzip'],
  ['fd377a58', 'xz', 'unxz'],
  ['425a68', 'bzip2', 'bunzip2'],
  ['504b0304', 'zip', 'unzip'],
  ['514649fb', 'qcow2', 'qemu-img convert -O raw'],
  ['76686478', 'vhdx', 'qemu-img convert -O raw'],
  ['4b444d56', 'vmdk', 'qemu-img convert -O raw'],
] as const;

/**
 * @param image a file name, or `-` or `/dev/stdin` for standard input. `/dev/stdin` is not opened by its
 * path, because that fails for some kinds of standard input.
 */
export async function openImage(image: string): Promise<ImageSource> {
  if (image === '-' || image === '/dev/stdin') return sourceOf('standard input', null, () => process.stdin);
  const found = await stat(image).catch((cause: NodeJS.ErrnoException) => {
    const reason = cause.code === 'ENOENT' ? 'there is no such file' : cause.message;
    throw new BuildError('not-an-image', `The image ${image} cannot be read: ${reason}.`, { cause });
  });
  if (!found.isFile() && !found.isFIFO())
    throw new BuildError('not-an-image', `The image ${image} is not a file. To read from a pipe, give "-".`);
  return sourceOf(image, found.isFile() ? image : null, () =>
    createReadStream(image, { highWaterMark: 2 ** 20 }),
  );
}

function sourceOf(name: string, file: string | null, open: () => Readable): ImageSource {
  return {
    name,
    file,
    async *pieces(signal) {
      const input = open();
      try {
        yield* regroup(decompressed(name, addAbortSignal(signal, input)));
      } catch (cause) {
        const isOurs = cause instanceof BuildError || (cause as NodeJS.ErrnoException).code === undefined;
        throw signal.aborted || isOurs ? cause : readFailure(name, cause as NodeJS.ErrnoException);
      } finally {
        // Close the input, otherwise this process and the writer at the other end of the pipe would wait for
        // each other.
        input.destroy();
      }
    },
  };
}

async function* decompressed(name: string, input: Readable): AsyncGenerator<Buffer> {
  const chunks = input[Symbol.asyncIterator]() as AsyncIterableIterator<Buffer>;
  let start: Buffer = Buffer.alloc(0);
  while (start.length < zstdMagicBytes) {
    const { value, done } = await chunks.next();
    if (done) break;
    start = Buffer.concat([start, value]);
  }
  refuseOtherKinds(name, start);
  const all = async function* (): AsyncGenerator<Buffer> {
    yield start;
    yield* chunks;
  };
  yield* isZstd(start) ? unpackZstd(all()) : all();
}

function refuseOtherKinds(name: string, start: Buffer): void {
  for (const [magic, kind, tool] of otherKinds) {
    if (start.toString('hex').startsWith(magic))
      throw new BuildError(
        'not-an-image',
        `${name} is a ${kind} file; images are .raw or .raw.zst. Unpack it first, with ${tool}.`,
      );
  }
}

/** Regroups the data into pieces of equal size, except the last one. */
async function* regroup(chunks: AsyncIterable<Buffer>): AsyncGenerator<Piece> {
  let at = 0;
  for await (const bytes of inBlocks(chunks, pieceSize)) {
    yield { at, bytes };
    at += bytes.length;
  }
}

function readFailure(name: string, cause: NodeJS.ErrnoException): BuildError {
  const isDamage = cause.code?.startsWith('ZSTD_');
  const what = isDamage ? 'is damaged or was cut short' : 'cannot be read';
  return new BuildError(
    'damaged-input',
    `The image ${name} ${what} (${cause.message}). ${isDamage ? 'Fetch it again.' : ''}`.trim(),
    { cause },
  );
}
