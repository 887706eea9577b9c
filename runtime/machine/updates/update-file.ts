/**
 * Reads an update from a file or a partition: first the signed manifest, then the parts, with constant
 * memory. `checkWhole` verifies all parts before one of them is used.
 */

import { createHash, createPublicKey, verify } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { createZstdDecompress } from 'node:zlib';
import { open } from '../../base/host/async-files.ts';
import { spentBuffers } from '../../base/spent-buffers.ts';
import type { SignedCopy } from './copies/copy-format.ts';
import { type DecryptFrame, frameDecrypter } from './encryption.ts';
import {
  decodeHead,
  decodeManifest,
  frameBytes,
  headBytes,
  storedBytes,
  type UpdateManifest,
  type UpdatePart,
} from './format.ts';
import { decodeTrailer, type PackageTrailer, trailerBytes } from './package-file.ts';
import { UpdateError } from './update-error.ts';

/** Each piece passes between two threads, so Node's default of 16 KiB would be slow. */
const pieceBytes = 256 * 1024;

/** The bytes of an update. Errors of a source are reported as a damaged update. */
export interface UpdateSource {
  /** Returns fewer bytes only at the end. */
  read(offset: number, length: number): Promise<Buffer>;
  close(): Promise<void>;
}

export class UpdateFile {
  readonly manifest: UpdateManifest;
  readonly #source: UpdateSource;
  readonly #partsOffset: number;
  readonly #offsets: ReadonlyMap<UpdatePart, number>;
  #updateKey: string | undefined;

  private constructor(source: UpdateSource, manifest: UpdateManifest, partsOffset: number) {
    this.#source = source;
    this.manifest = manifest;
    this.#partsOffset = partsOffset;
    let offset = partsOffset;
    this.#offsets = new Map(
      manifest.parts.map((part) => {
        const entry = [part, offset] as const;
        offset += storedBytes(part);
        return entry;
      }),
    );
  }

  /**
   * Opens the update and checks its signature.
   * @param place the path of a file or partition, or another source
   * @param publicKeys the keys in PEM, one of which must have signed the update
   * @throws `UpdateError` `notAnUpdate`, `damaged` or `signature`.
   */
  static async open(place: string | UpdateSource, ...publicKeys: readonly string[]): Promise<UpdateFile> {
    const source = typeof place === 'string' ? await openSource(place) : place;
    try {
      const head = decodeHead(await source.read(0, headBytes));
      const manifest = await source.read(headBytes, head.manifestBytes);
      if (manifest.length < head.manifestBytes) throw truncated();
      if (!publicKeys.some((key) => verify(null, manifest, createPublicKey(key), head.signature))) {
        throw new UpdateError(
          'signature',
          'It was not signed with the key that this machine accepts, or it was changed afterwards. Build it with the keys of the image that runs here.',
        );
      }
      return new UpdateFile(source, decodeManifest(manifest), headBytes + head.manifestBytes);
    } catch (error) {
      await source.close();
      throw error;
    }
  }

  /** Sets the key with which `content` decrypts. Nothing else needs it. */
  withKey(updateKey: string | undefined): this {
    this.#updateKey = updateKey;
    return this;
  }

  /**
   * Reads the whole file once and compares it with the signed digests.
   * @throws `UpdateError` `damaged`.
   */
  async checkWhole(): Promise<void> {
    for (const part of this.manifest.parts) {
      const hash = createHash('sha256');
      for await (const piece of this.#stored(part)) hash.update(piece);
      if (hash.digest('hex') !== part.storedSha256) throw damaged(part);
    }
  }

  /**
   * Yields the part's unpacked content. The digest is checked only after the last piece, so the caller may
   * receive damaged content before the error is thrown.
   * @throws `UpdateError` `damaged` or `otherKey`.
   */
  async *content(part: UpdatePart): AsyncGenerator<Uint8Array> {
    const decrypt = frameDecrypter(this.manifest.encryptedFor, this.#updateKey);
    const hash = createHash('sha256');
    let size = 0;
    for await (const frame of this.#stored(part)) {
      for await (const piece of unpack(frame, decrypt, part)) {
        size += piece.length;
        if (size > part.sizeBytes) throw damaged(part);
        hash.update(piece);
        yield piece;
      }
    }
    if (size !== part.sizeBytes || hash.digest('hex') !== part.sha256) throw damaged(part);
  }

  /** Returns the head and the signed manifest as they are in the file. A patch contains them too. */
  readStart(): Promise<Buffer> {
    return this.#source.read(0, this.#partsOffset);
  }

  /** Reads the whole file, and returns what `copies.json` says about such a file. */
  async asSignedCopy(): Promise<SignedCopy> {
    const head = await this.readStart();
    const hash = createHash('sha256').update(head);
    for (const part of this.manifest.parts) for await (const frame of this.#stored(part)) hash.update(frame);
    return { sha256: hash.digest('hex'), head: head.toString('base64') };
  }

  async close(): Promise<void> {
    await this.#source.close();
  }

  /** Yields the stored bytes frame by frame. */
  async *#stored(part: UpdatePart): AsyncGenerator<Buffer> {
    let at = this.#offsets.get(part)!;
    const spend = spentBuffers('major');
    for (const length of part.frames) {
      spend(frameBytes);
      const frame = await this.#source.read(at, length);
      if (frame.length < length) throw truncated();
      at += length;
      yield frame;
    }
  }
}

/** zstd keeps a whole frame as its window. Unpacking at once would need a second copy of it. */
async function* unpack(frame: Buffer, decrypt: DecryptFrame, part: UpdatePart): AsyncGenerator<Buffer> {
  const spend = spentBuffers('minor', 4 * pieceBytes);
  try {
    for await (const piece of createZstdDecompress({ chunkSize: pieceBytes }).end(decrypt(frame))) {
      spend((piece as Buffer).length);
      yield piece as Buffer;
    }
  } catch (cause) {
    throw damaged(part, cause);
  }
}

/**
 * Opens an update file, or the update inside a package.
 * @throws `UpdateError` `notAnUpdate`
 */
export async function openSource(file: string): Promise<UpdateSource & { trailer: PackageTrailer | null }> {
  const handle = await open(file).catch((cause: NodeJS.ErrnoException) => {
    const reason = cause.code === 'ENOENT' ? 'there is no such file or device' : cause.message;
    throw new UpdateError('notAnUpdate', `The update ${file} cannot be read: ${reason}.`, { cause });
  });
  const trailer = await readTrailer(handle).catch(() => null);
  const start = trailer?.updateOffset ?? 0;
  return {
    trailer,
    read: (offset, length) => readPiece(handle, start + offset, length),
    close: () => handle.close(),
  };
}

async function readTrailer(handle: FileHandle): Promise<PackageTrailer | null> {
  const { size } = await handle.stat();
  return size < trailerBytes
    ? null
    : decodeTrailer(await readPiece(handle, size - trailerBytes, trailerBytes));
}

async function readPiece(handle: FileHandle, offset: number, length: number): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await handle
      .read(buffer, filled, length - filled, offset + filled)
      .catch((cause) => {
        throw new UpdateError(
          'damaged',
          `The update cannot be read to its end: ${(cause as Error).message}`,
          { cause },
        );
      });
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return buffer.subarray(0, filled);
}

function truncated(): UpdateError {
  return new UpdateError('damaged', 'The update is incomplete: it ends too soon. Copy it again.');
}

function damaged(part: UpdatePart, cause?: unknown): UpdateError {
  const name = part.kind === 'file' ? part.path : part.kind;
  return new UpdateError(
    'damaged',
    `The update is damaged: its part "${name}" does not match the signed digest. Copy it again.`,
    { cause },
  );
}
