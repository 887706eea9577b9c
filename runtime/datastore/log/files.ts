/**
 * The file operations that the log needs, as an interface. The real implementation uses Node's thread pool.
 * Tests use another implementation that can lose unsynced data, tear writes and fill the disk.
 */
import { constants } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { mkdir, open, readdir, rename, rm } from '../../base/host/async-files.ts';
import { close, open as openDescriptor, write } from '../../base/host/files.ts';

export interface LogFile {
  size(): Promise<number>;
  /** Reads `length` bytes, or fewer at the end of the file. */
  read(offset: number, length: number): Promise<Buffer>;
  write(bytes: Uint8Array, offset: number): Promise<void>;
  /** When this resolves, the file's content and size survive a power failure. */
  sync(): Promise<void>;
  /**
   * Writes within the current size of the file. When this resolves, the bytes survive a power failure. This
   * is faster than `write` followed by `sync`.
   */
  writeSynced(bytes: Uint8Array, offset: number): Promise<void>;
  close(): Promise<void>;
}

export interface FileLayer {
  makeDirectory(path: string): Promise<void>;
  /** The names of the files in a directory, sorted. */
  list(directory: string): Promise<string[]>;
  create(path: string): Promise<LogFile>;
  open(path: string): Promise<LogFile>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /**
   * When this resolves, a power failure can no longer undo the creation, renaming or removal of files in the
   * directory.
   */
  syncDirectory(path: string): Promise<void>;
}

export const realFiles: FileLayer = {
  async makeDirectory(path) {
    await mkdir(path, { recursive: true, mode: 0o700 });
  },
  async list(directory) {
    return (await readdir(directory)).sort();
  },
  async create(path) {
    const { O_RDWR, O_CREAT, O_TRUNC } = constants;
    return asLogFile(await open(path, O_RDWR | O_CREAT | O_TRUNC, 0o600));
  },
  async open(path) {
    return asLogFile(await open(path, 'r+'));
  },
  rename,
  remove: (path) => rm(path),
  async syncDirectory(path) {
    const directory = await open(path, 'r');
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  },
};

function asLogFile(handle: FileHandle): LogFile {
  const synced = new SyncedWriter(`/proc/self/fd/${handle.fd}`);
  return {
    size: async () => (await handle.stat()).size,
    read: (offset, length) => readFully(handle, offset, length),
    write: (bytes, offset) => writeFully(handle, bytes, offset),
    sync: () => handle.datasync(),
    writeSynced: (bytes, offset) => synced.write(bytes, offset),
    close: async () => {
      await synced.close();
      await handle.close();
    },
  };
}

/**
 * Writes through a second descriptor with O_DSYNC (open(2)), so that a write returns only when the data is on
 * the disk. This needs one trip through the thread pool instead of two. The path goes through /proc/self/fd,
 * because the file may have been renamed since it was first opened.
 */
class SyncedWriter {
  readonly #path: string;
  #opening: Promise<number> | null = null;
  #descriptor: number | null = null;

  constructor(path: string) {
    this.#path = path;
  }

  async write(bytes: Uint8Array, offset: number): Promise<void> {
    this.#opening ??= openSynced(this.#path);
    // If the file is open, the write begins in this call, so that the disk works while the caller continues.
    const descriptor = this.#descriptor ?? (await this.#opening);
    this.#descriptor = descriptor;
    for (let done = 0; done < bytes.length;)
      done += await writeSome(descriptor, bytes.subarray(done), offset + done);
  }

  async close(): Promise<void> {
    if (this.#opening !== null) await closeDescriptor(await this.#opening);
    this.#opening = null;
    this.#descriptor = null;
  }
}

function openSynced(path: string): Promise<number> {
  return new Promise((resolve, reject) => {
    openDescriptor(path, constants.O_RDWR | constants.O_DSYNC, (error, descriptor) =>
      error === null ? resolve(descriptor) : reject(error),
    );
  });
}

function writeSome(descriptor: number, bytes: Uint8Array, offset: number): Promise<number> {
  return new Promise((resolve, reject) => {
    write(descriptor, bytes, 0, bytes.length, offset, (error, written) =>
      error === null ? resolve(written) : reject(error),
    );
  });
}

function closeDescriptor(descriptor: number): Promise<void> {
  return new Promise((resolve, reject) => {
    close(descriptor, (error) => (error == null ? resolve() : reject(error)));
  });
}

async function readFully(handle: FileHandle, offset: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  let done = 0;
  while (done < length) {
    const { bytesRead } = await handle.read(bytes, done, length - done, offset + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return bytes.subarray(0, done);
}

/**
 * Writes all bytes. A write can be incomplete, for example if the disk fills up. The next write then fails
 * with the reason.
 */
async function writeFully(handle: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  let done = 0;
  while (done < bytes.length) {
    const { bytesWritten } = await handle.write(bytes, done, bytes.length - done, offset + done);
    done += bytesWritten;
  }
}
