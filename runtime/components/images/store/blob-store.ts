/**
 * The parts of images on this node's disk. A file in `blobs/` was verified and synced before it got its name.
 * A file in `uploads/` is unfinished, and may contain anything after a power cut.
 */
import path from 'node:path';
import type { DiskSpace } from '../../../base/files/disk-space.ts';
import { makeDirectoryDurably, syncDirectory } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { open, readFile, rename, rm } from '../../../base/host/async-files.ts';
import { existsSync, statSync } from '../../../base/host/files.ts';
import { spareBytesOf } from '../../../kubernetes/node/images/plentiful-disk.ts';
import { hasDigest } from '../../../kubernetes/node/repair/image-record.ts';
import { ImageError } from '../image-error.ts';
import { type Blob, maxDocumentBytes } from '../manifest.ts';
import { keyedLock } from './keyed-lock.ts';

/** Uploads are synced in steps of this size, because one large sync would delay the datastore's writes. */
const stepBytes = 16 * 1024 * 1024;

export const hexOf = (digest: string): string => digest.slice('sha256:'.length);
export const sizeOfFile = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? null;

/** Returns null if the file is missing, or too large for a document. */
export async function readDocumentFile(file: string): Promise<Buffer | null> {
  return (sizeOfFile(file) ?? Infinity) > maxDocumentBytes ? null : await readFile(file);
}

/** The bytes that images may still take. @param margin multiplies the space that stays free */
export function roomIn({ sizeBytes, freeBytes, reservedBytes }: DiskSpace, margin = 1): number {
  return freeBytes - reservedBytes - margin * spareBytesOf(sizeBytes);
}

export class BlobStore {
  readonly directory: string;
  readonly space: () => DiskSpace;
  readonly #uploads: string;
  readonly #now: () => number;
  readonly #inTurn = keyedLock();
  /** When each file that no record names was last needed, by its path. Wall clocks may jump. */
  readonly #neededAt = new Map<string, number>();

  constructor(root: string, space: () => DiskSpace, now: () => number) {
    this.directory = path.join(root, 'blobs');
    this.#uploads = path.join(root, 'uploads');
    this.space = space;
    this.#now = now;
  }

  fileOf(digest: string): string {
    return path.join(this.directory, hexOf(digest));
  }

  has({ digest, size }: Blob): boolean {
    return sizeOfFile(this.fileOf(digest)) === size;
  }

  readonly read = (digest: string) => readDocumentFile(this.fileOf(digest));

  /** Protects a blob of an unfinished image, even if another image with this blob is removed. */
  hold(digest: string): void {
    this.#neededAt.set(this.fileOf(digest), this.#now());
  }

  release(digest: string): void {
    this.#neededAt.delete(this.fileOf(digest));
  }

  requireRoom(bytes: number, margin = 1): void {
    const lacking = Math.ceil((bytes - roomIn(this.space(), margin)) / 1e6);
    if (bytes > 0 && lacking > 0) throw diskFull(`lacks ${lacking} MB`);
  }

  /** @param upload a name without slashes */
  uploadFile(upload: string): string {
    for (const directory of [this.directory, this.#uploads])
      if (!existsSync(directory)) makeDirectoryDurably(directory);
    return path.join(this.#uploads, upload);
  }

  /** Returns null if there is no such upload. */
  received(upload: string): number | null {
    return sizeOfFile(path.join(this.#uploads, upload));
  }

  /** Returns the upload's new size. Writes nothing unless the upload has `offset` bytes. */
  append(
    upload: string,
    offset: number,
    pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): Promise<number> {
    return this.#inTurn(upload, async () => {
      let size = this.received(upload) ?? 0;
      if (size !== offset) return size;
      const file = this.uploadFile(upload);
      await using handle = await open(file, 'a');
      for await (const piece of pieces) {
        this.requireRoom(piece.length);
        this.#neededAt.set(file, this.#now());
        await handle.appendFile(piece);
        size += piece.length;
        if (size % stepBytes < piece.length) await handle.datasync();
      }
      return size;
    }).catch(explainFull);
  }

  /** Turns an upload into a blob. A damaged upload is deleted. */
  commit(upload: string, digest: string): Promise<void> {
    return this.#inTurn(upload, async () => {
      const file = this.uploadFile(upload);
      await using handle = await open(file, 'a');
      if (!(await hasDigest(file, digest))) {
        await this.cancel(upload);
        throw new ImageError('damaged', `The part ${digest} is damaged: its content has another digest.`);
      }
      await handle.sync();
      this.hold(digest);
      await rename(file, this.fileOf(digest));
      syncDirectory(this.directory);
    }).catch(explainFull);
  }

  cancel(upload: string): Promise<void> {
    return rm(path.join(this.#uploads, upload), { force: true });
  }

  /** Deletes a blob that the disk has damaged, so that it is fetched again. */
  async verify(digest: string): Promise<void> {
    const file = this.fileOf(digest);
    if (existsSync(file) && !(await hasDigest(file, digest))) await rm(file, { force: true });
  }

  /** Deletes a blob unless it is held. */
  async drop(digest: string): Promise<void> {
    if (!this.#neededAt.has(this.fileOf(digest))) await rm(this.fileOf(digest), { force: true });
  }

  /** Deletes the uploads and the unwanted blobs that were not needed for this long. */
  async collect(wanted: ReadonlySet<string>, graceMilliseconds: number): Promise<void> {
    const filesIn = (directory: string) => namesIn(directory).map((name) => path.join(directory, name));
    const orphans = filesIn(this.directory).filter((file) => !wanted.has(`sha256:${path.basename(file)}`));
    const unwanted = new Set([...orphans, ...filesIn(this.#uploads)]);
    for (const file of unwanted) if (!this.#neededAt.has(file)) this.#neededAt.set(file, this.#now());
    for (const [file, at] of this.#neededAt) {
      if (this.#now() - at < graceMilliseconds) continue;
      this.#neededAt.delete(file);
      if (unwanted.has(file)) await rm(file, { force: true });
    }
  }
}

function diskFull(fault: string): ImageError {
  return new ImageError(
    'full',
    `The node’s data partition ${fault}: remove images with "trivet image remove", or free other space.`,
  );
}

function explainFull(error: NodeJS.ErrnoException): never {
  throw error.code === 'ENOSPC' || error.code === 'EDQUOT' ? diskFull('is full') : error;
}
