/**
 * Downloads an update into the data directory, and checks its hash. An interrupted download continues where
 * it ended.
 */

import { createHash } from 'node:crypto';
import path from 'node:path';
import { syncDirectory } from '../../base/files/durable.ts';
import { open, statfs } from '../../base/host/async-files.ts';
import {
  createReadStream,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
} from '../../base/host/files.ts';
import { dateNow } from '../../base/host/time.ts';
import { spentBuffers } from '../../base/spent-buffers.ts';
import { spareBytesOf } from '../../kubernetes/node/images/plentiful-disk.ts';
import type { FileEntry } from '../../machine/updates/source/channel-index.ts';
import { FleetError, TemporaryError } from '../../machine/updates/source/fleet-error.ts';

/** Opens the file as a stream of bytes that starts at `offset`. */
export type OpenBytes = (offset: number) => Promise<AsyncIterable<Uint8Array>>;

/** @returns the path of the complete file. Rejects with `FleetError`. */
export async function downloadUpdate(
  directory: string,
  { sha256, sizeBytes }: Omit<FileEntry, 'path'>,
  openBytes: OpenBytes,
): Promise<string> {
  const present = await prepareDownload(directory, { sha256, sizeBytes });
  if (present < sizeBytes)
    await append(unfinishedFile(directory, sha256), present, sizeBytes, await openBytes(present));
  if (await finishDownload(directory, sha256)) return path.join(directory, sha256);
  throw new FleetError('The downloaded update is damaged, and will be downloaded again.');
}

export function unfinishedFile(directory: string, sha256: string): string {
  return path.join(directory, `${sha256}.part`);
}

/** Makes room for a file. Returns how many of its bytes are present. */
export async function prepareDownload(
  directory: string,
  { sha256, sizeBytes }: Omit<FileEntry, 'path'>,
): Promise<number> {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (existsSync(path.join(directory, sha256))) return sizeBytes;
  keepOnly(directory, sha256);
  const present = statSync(unfinishedFile(directory, sha256), { throwIfNoEntry: false })?.size ?? 0;
  await requireRoom(directory, sizeBytes - present);
  return present;
}

/** Gives the file its final name. Returns false, and deletes it, if it has another hash. */
export async function finishDownload(directory: string, sha256: string): Promise<boolean> {
  const [unfinished, complete] = [unfinishedFile(directory, sha256), path.join(directory, sha256)];
  if (existsSync(complete)) return true;
  if (!existsSync(unfinished) || (await hashOf(unfinished)) !== sha256) {
    rmSync(unfinished, { force: true });
    return false;
  }
  await using file = await open(unfinished, 'r+');
  await file.sync();
  renameSync(unfinished, complete);
  syncDirectory(directory);
  return true;
}

/** Removes all downloads except the one with this hash. */
function keepOnly(directory: string, sha256: string): void {
  for (const name of readdirSync(directory))
    if (name.replace(/\.part$/, '') !== sha256) rmSync(path.join(directory, name), { force: true });
}

/** Returns the hash of a complete download; null if there is none. */
export function completeDownload(directory: string): string | null {
  if (!existsSync(directory)) return null;
  return readdirSync(directory).find((name) => /^[0-9a-f]{64}$/.test(name)) ?? null;
}

/** Removes downloads that are older than `milliseconds`. Until then, other machines may copy them. */
export function removeOldDownloads(directory: string, milliseconds: number): void {
  if (!existsSync(directory)) return;
  for (const name of readdirSync(directory)) {
    const file = path.join(directory, name);
    if (Math.abs(dateNow() - statSync(file).mtimeMs) > milliseconds) rmSync(file, { force: true });
  }
}

/** A small update also fits on a disk that is short of space: it may repair the program that fills it. */
export function roomForUpdate(disk: Record<'bavail' | 'bfree' | 'blocks' | 'bsize', number>): number {
  const { bavail, bfree, blocks, bsize } = disk;
  return Math.max(bavail * bsize - spareBytesOf(blocks * bsize), Math.min(bfree / 2, blocks / 100) * bsize);
}

async function requireRoom(directory: string, neededBytes: number): Promise<void> {
  const freeBytes = roomForUpdate(await statfs(directory));
  if (neededBytes <= freeBytes) return;
  const megabytes = (bytes: number): number => Math.ceil(bytes / 1_000_000);
  throw new TemporaryError(
    `The data partition has no room for the update: it needs ${megabytes(neededBytes)} MB, and ${megabytes(freeBytes)} MB can be used. Delete data, or install the update from a USB stick.`,
  );
}

async function append(
  file: string,
  offset: number,
  sizeBytes: number,
  bytes: AsyncIterable<Uint8Array>,
): Promise<void> {
  await using output = await open(file, 'a');
  let size = offset;
  const spend = spentBuffers('minor');
  for await (const piece of untilFailure(bytes)) {
    size += piece.length;
    spend(piece.length);
    if (size > sizeBytes) break;
    await output.writeFile(piece);
  }
  if (size < sizeBytes)
    throw new TemporaryError(
      'The connection ended before the update was complete: the download continues soon.',
    );
  if (size > sizeBytes) {
    await output.truncate(0);
    throw new FleetError('The update is larger than the index says: upload the files of the source again.');
  }
}

/** Ends when the connection fails. The caller then notices that bytes are missing. */
async function* untilFailure(bytes: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  try {
    yield* bytes;
  } catch {
    return;
  }
}

async function hashOf(file: string): Promise<string> {
  const hash = createHash('sha256');
  const spend = spentBuffers('minor');
  for await (const piece of createReadStream(file, { highWaterMark: 2 ** 18 }) as AsyncIterable<Buffer>) {
    hash.update(piece);
    spend(piece.length);
  }
  return hash.digest('hex');
}
