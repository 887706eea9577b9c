/**
 * Writes files so that they survive a power cut. A file is written under a temporary name, synced and
 * renamed, and then its directory is synced.
 */

import path from 'node:path';
import * as files from '../host/async-files.ts';
import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from '../host/files.ts';

/** Windows refuses to flush a directory. */
const canSyncDirectories = process.platform !== 'win32';

/**
 * Replaces a file atomically: after a crash it has either the old content or the new one. The default mode is
 * 0600.
 */
export function writeFileDurably(file: string, content: string | Uint8Array, mode = 0o600): void {
  const temporary = `${file}.new`;
  const handle = openSync(temporary, 'w', mode);
  try {
    const bytes = typeof content === 'string' ? Buffer.from(content, 'utf8') : content;
    for (let written = 0; written < bytes.length;) written += writeSync(handle, bytes, written);
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
  renameSync(temporary, file);
  syncDirectory(path.dirname(file));
}

/**
 * Like `writeFileDurably`, but does not block the thread. Await the result before you write the same file
 * again.
 */
export async function writeFileDurablySoon(file: string, content: string, mode = 0o600): Promise<void> {
  const temporary = `${file}.new`;
  await syncedHandle(temporary, 'w', mode, (handle) => handle.writeFile(content));
  await files.rename(temporary, file);
  await syncDirectorySoon(path.dirname(file));
}

/** Like `syncDirectory`, but does not block the thread. */
export async function syncDirectorySoon(directory: string): Promise<void> {
  if (canSyncDirectories) await syncedHandle(directory, 'r');
}

async function syncedHandle(
  file: string,
  flags: 'w' | 'r',
  mode?: number,
  write?: (handle: files.FileHandle) => Promise<void>,
): Promise<void> {
  const handle = await files.open(file, flags, mode);
  try {
    await write?.(handle);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/**
 * Overwrites a file in place, so that the old content cannot be read from the disk any more. `bytes` must not
 * be shorter than the file, because the rest of the file stays as it is. This is not atomic.
 */
export function overwriteFile(file: string, bytes: Uint8Array): void {
  const handle = openSync(file, 'r+');
  try {
    for (let written = 0; written < bytes.length;)
      written += writeSync(handle, bytes, written, bytes.length - written, written);
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

/** Overwrites a file with zeros and removes it. */
export function wipeFile(file: string): void {
  overwriteFile(file, new Uint8Array(statSync(file).size));
  rmSync(file);
  syncDirectory(path.dirname(file));
}

/** Creates a directory with mode 0700, and syncs the parent of each directory that was created. */
export function makeDirectoryDurably(directory: string): void {
  const wanted = path.resolve(directory);
  const first = mkdirSync(wanted, { recursive: true, mode: 0o700 }) ?? wanted;
  for (let created = wanted; created.length >= first.length; created = path.dirname(created)) {
    syncDirectory(path.dirname(created));
    if (created === path.dirname(created)) return;
  }
}

/** Syncs a directory, so that created, renamed and deleted files survive a power cut. */
export function syncDirectory(directory: string): void {
  if (!canSyncDirectories) return;
  const handle = openSync(directory, 'r');
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

/** Returns the file's text, or null if it does not exist. */
export function readTextIfPresent(file: string): string | null {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}
