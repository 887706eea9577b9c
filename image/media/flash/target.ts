/**
 * Opens the disk or file that gets the image. A disk is opened only if no part of it is mounted or claimed.
 * System errors become messages with a remedy.
 */
import { constants } from 'node:fs';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { BuildError } from '../../base/build-error.ts';

export interface Target {
  readonly path: string;
  readonly sizeBytes: number;
  /** Whether the file has just been created, and so contains only zeros. */
  readonly isBlank: boolean;
  /** Fills the buffer; reads fewer bytes only at the end. */
  read(buffer: Uint8Array, at: number): Promise<number>;
  write(bytes: Uint8Array, at: number): Promise<void>;
  /** Resolves when all written data are on the medium, as far as the device reports this correctly. */
  sync(): Promise<void>;
  /** Opens the target again, to read what is on the medium. */
  reader(): Promise<Reader>;
  close(): Promise<void>;
  /** Deletes the target if it is a file that `openTarget` created. @returns whether it was deleted. */
  discard(): Promise<boolean>;
}

export interface Reader {
  /** Whether reads bypass this machine's cache. They cannot bypass the cache of the medium itself. */
  readonly isDirect: boolean;
  /** Reads at most `maxReadBytes` bytes. The result is valid until the next read. */
  read(at: number, size: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

export interface TargetOptions {
  readonly path: string;
  /** The size of a disk according to `/sys`; null for a file. */
  readonly diskBytes: number | null;
  /** The size of a new file to create, which must not exist yet; null for a disk or an existing file. */
  readonly createBytes: number | null;
}

export const maxReadBytes = 4 * 2 ** 20;
/** Direct reads must be aligned to whole pages, both in memory and on the disk. */
const pageSize = 4096;

/** @throws BuildError `device`. */
export async function openTarget({ path, diskBytes, createBytes }: TargetOptions): Promise<Target> {
  // O_EXCL on a disk: opening fails while any part of it is mounted or claimed, in any namespace. While the
  // disk is open, mounting fails.
  const flags = constants.O_RDWR | (diskBytes === null ? 0 : constants.O_EXCL);
  const handle = await open(path, createBytes === null ? flags : 'wx+').catch(
    (error: NodeJS.ErrnoException) => {
      throw openFailure(path, error);
    },
  );
  if (createBytes !== null) {
    await handle.truncate(createBytes).catch(async (error: NodeJS.ErrnoException) => {
      // Delete the empty file, because it would prevent the next attempt.
      await handle.close();
      await rm(path, { force: true });
      throw workFailure(path, 'creating the file', null, error);
    });
  }
  const sizeBytes = diskBytes ?? (await handle.stat()).size;
  return makeTarget(handle, { path, sizeBytes, isBlank: createBytes !== null });
}

/** The methods of a file handle that a target needs; tests pass a file handle that fails. */
export type TargetHandle = Pick<FileHandle, 'read' | 'write' | 'datasync' | 'close'>;

export function makeTarget(
  handle: TargetHandle,
  { path, sizeBytes, isBlank }: Pick<Target, 'path' | 'sizeBytes' | 'isBlank'>,
): Target {
  return {
    path,
    sizeBytes,
    isBlank,
    read: (buffer, at) => guarded(path, 'reading', at, () => readFully(handle, buffer, at)),
    write: (bytes, at) => guarded(path, 'writing', at, () => writeFully(handle, bytes, at)),
    sync: () => guarded(path, 'writing', null, () => handle.datasync()),
    reader: () => guarded(path, 'reading', null, () => openReader(path)),
    // Ignore errors here: if the device has gone, an earlier operation has already reported it.
    close: () => handle.close().catch(() => undefined),
    discard: async () => {
      if (isBlank) await rm(path, { force: true });
      return isBlank;
    },
  };
}

async function readFully(handle: Pick<FileHandle, 'read'>, buffer: Uint8Array, at: number): Promise<number> {
  let done = 0;
  while (done < buffer.length) {
    const { bytesRead } = await handle.read(buffer, done, buffer.length - done, at + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return done;
}

async function writeFully(handle: TargetHandle, bytes: Uint8Array, at: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await handle.write(bytes, done, bytes.length - done, at + done);
    if (bytesWritten === 0) throw Object.assign(new Error('nothing was written'), { code: 'EIO' });
    done += bytesWritten;
  }
}

/**
 * Opens the target with O_DIRECT, because the kernel's cache would return the written data even if the medium
 * has lost them. If the file system does not support direct reads, the cache is used, and `isDirect` is
 * false.
 */
async function openReader(path: string): Promise<Reader> {
  const direct = await open(path, constants.O_RDONLY | constants.O_DIRECT).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code === 'EINVAL') return null;
      throw error;
    },
  );
  const handle = direct ?? (await open(path, constants.O_RDONLY));
  const buffer = wholePages(maxReadBytes + 2 * pageSize);
  return {
    isDirect: direct !== null,
    read: (at, size) =>
      guarded(path, 'reading', at, async () => {
        const from = Math.floor(at / pageSize) * pageSize;
        const wanted = Math.ceil((at + size) / pageSize) * pageSize - from;
        const count = await readFully(handle, buffer.subarray(0, wanted), from);
        return buffer.subarray(at - from, Math.min(at - from + size, count));
      }),
    close: () => handle.close(),
  };
}

/**
 * Returns a buffer that begins at a page boundary. In JavaScript, only `WebAssembly` memory is aligned in
 * this way. The types of `WebAssembly` exist only in the browser's type library, so they are declared here.
 */
function wholePages(sizeBytes: number): Uint8Array {
  interface Pages {
    readonly WebAssembly: {
      readonly Memory: new (size: { initial: number }) => { readonly buffer: ArrayBuffer };
    };
  }
  const { Memory } = (globalThis as unknown as Pages).WebAssembly;
  return new Uint8Array(new Memory({ initial: Math.ceil(sizeBytes / 65_536) }).buffer);
}

async function guarded<T>(
  path: string,
  doing: string,
  at: number | null,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw workFailure(path, doing, at, error as NodeJS.ErrnoException);
  }
}

function openFailure(path: string, cause: NodeJS.ErrnoException): BuildError {
  const reasons: Readonly<Record<string, string>> = {
    EBUSY: `${path} is in use by a program or the kernel. Unmount its file systems and close its open volumes: lsblk ${path} lists them.`,
    EACCES: `You have no permission to write to ${path}. Run the command with sudo, or as a member of the group that owns it (often "disk").`,
    EPERM: `You have no permission to write to ${path}. Run the command with sudo.`,
    EROFS: `${path} is read-only. A card may have a switch for write protection at its side.`,
    ENOENT: `There is no ${path}. For a new file, give --create.`,
    ENXIO: `${path} has gone. Plug it in again.`,
    EEXIST: `There is a file ${path} already, and --create makes a new one. Leave --create out to overwrite the file, or name another file.`,
  };
  const message = reasons[cause.code ?? ''] ?? `${path} cannot be opened: ${cause.message}.`;
  return new BuildError('device', message, { cause });
}

function workFailure(
  path: string,
  doing: string,
  at: number | null,
  cause: NodeJS.ErrnoException,
): BuildError {
  const place = at === null ? '' : ` at ${(at / 2 ** 20).toFixed(1)} MiB`;
  const [code, words] = [cause.code ?? '', `while ${doing}${place}`];
  const reasons: Readonly<Record<string, string>> = {
    EIO: `${path} failed ${words} (EIO): it was pulled out, has a bad contact, or is worn out. Check the plug and the reader, or use another medium.`,
    ENODEV: `${path} has gone ${words}: it was pulled out or its reader failed. Plug it in again.`,
    ENXIO: `${path} has gone ${words}: it was pulled out or its reader failed. Plug it in again.`,
    ENOSPC: `There is no room for ${path} ${words}: the file system is full, or the device is smaller than it says.`,
    EFBIG: `${path} cannot become that large ${words}: its file system or a limit (ulimit -f) forbids it.`,
  };
  return new BuildError('device', reasons[code] ?? `${path} failed ${words}: ${cause.message}.`, { cause });
}
