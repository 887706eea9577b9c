/** The functions of `node:fs` on the running program's disk. It has no permissions and no symbolic links. */
import path from 'node:path';
import { Readable } from 'node:stream';
import { callbackify } from 'node:util';
import { Inode } from '../world/disk.ts';
import { descriptors, disk, fileOf, OpenFile } from '../world/open-file.ts';
import { notSimulated, systemError } from '../world/system-error.ts';
import { current } from '../world/world.ts';
import { dateOn, sleep } from './time.ts';

const blockBytes = 4096;

export const existsSync = (file: string): boolean => disk().find(file) !== undefined;

export function openSync(file: string, flags: string | number = 'r'): number {
  return descriptors().push(new OpenFile(file, flags)) - 1;
}

export function closeSync(descriptor: number): void {
  descriptors()[descriptor] = null;
}

export type Range = [offset?: number, length?: number, position?: number | null];

export function readSync(
  descriptor: number,
  target: Uint8Array,
  ...[offset, length, position]: Range
): number {
  return fileOf(descriptor).read(target.subarray(offset).subarray(0, length), position ?? null);
}

export function writeSync(
  descriptor: number,
  data: Uint8Array | string,
  ...[offset, length, position]: Range
): number {
  return fileOf(descriptor).write(bytesOf(data).subarray(offset).subarray(0, length), position ?? null);
}

export const fsyncSync = (descriptor: number): void => disk().sync(fileOf(descriptor).inode);

export function readFileSync(file: string, encoding?: BufferEncoding): Buffer | string {
  const bytes = disk().get(file).read();
  return encoding === undefined ? bytes : bytes.toString(encoding);
}

export function writeFileSync(file: string, data: Uint8Array | string, { flag = 'w' } = {}): void {
  new OpenFile(file, flag).write(bytesOf(data), null);
}

export function createReadStream(file: string, { start = 0 } = {}): Readable {
  return Readable.from([disk().get(file).read(start)]);
}

export function mkdirSync(directory: string, { recursive = false } = {}): string | undefined {
  if (recursive) return disk().makeDirectories(directory);
  if (existsSync(directory)) throw systemError('EEXIST', directory);
  return void disk().link([directory, new Inode('directory')]);
}

export function readdirSync(parentPath: string, { withFileTypes = false } = {}): unknown[] {
  const { entries } = disk().get(parentPath);
  if (entries === null) throw systemError('ENOTDIR', parentPath);
  return [...entries].map(([name, inode]) =>
    withFileTypes ? { name, parentPath, ...statusOf(inode) } : name,
  );
}

export const renameSync = (from: string, to: string): void => disk().link([from], [to, disk().get(from)]);

export const linkSync = (from: string, to: string): void => disk().link([to, disk().get(from)]);

export function rmSync(file: string, { force = false, recursive = false } = {}): void {
  if (force && !existsSync(file)) return;
  if (disk().get(file).entries !== null && !recursive) throw systemError('ERR_FS_EISDIR', file);
  disk().link([file]);
}

export function rmdirSync(directory: string): void {
  if (readdirSync(directory).length > 0) throw systemError('ENOTEMPTY', directory);
  disk().link([directory]);
}

export function statSync(file: string, { throwIfNoEntry = true } = {}) {
  const inode = throwIfNoEntry ? disk().get(file) : disk().find(file);
  return inode && statusOf(inode);
}

export function statusOf(inode: Inode) {
  const { size, device, entries } = inode;
  const date = dateOn(current().computer, inode.modifiedAt);
  return {
    size,
    blocks: Math.ceil(size / 512),
    dev: device,
    ino: inode,
    mtimeMs: date,
    ctimeMs: date,
    isFile: () => entries === null,
    isDirectory: () => entries !== null,
    isSymbolicLink: () => false,
  };
}

export function statfsSync(file: string) {
  disk().get(file);
  const blocks = disk().sizeBytes / blockBytes;
  const free = disk().isFull ? 0 : Math.floor(disk().freeBytes() / blockBytes);
  return { bsize: blockBytes, blocks, bavail: free, bfree: free, files: 1e6, ffree: 9e5 };
}

export const realpathSync = (file: string): string => disk().get(file) && path.resolve(file);

export function readlinkSync(file: string): never {
  throw systemError(existsSync(file) ? 'EINVAL' : 'ENOENT', file);
}

export const chmodSync = (): void => {};

/** Returns the asynchronous form of an operation, which first waits for the disk. */
export function delayed<Values extends unknown[], Result>(operation: (...values: Values) => Result) {
  return async (...values: Values): Promise<Result> => {
    const { world } = current();
    await sleep(world.between(0.1, 6 * world.slowness));
    return operation(...values);
  };
}

export const open = callbackify(delayed(openSync));
export const write = callbackify(delayed(writeSync));
export const close = callbackify(delayed(closeSync));

export const globSync = notSimulated('globSync');
export const mkdtempSync = notSimulated('mkdtempSync');
export const symlinkSync = notSimulated('symlinkSync');
export const watch = notSimulated('watch');

export { fsyncSync as fdatasyncSync, rmSync as unlinkSync, statSync as lstatSync };

function bytesOf(data: Uint8Array | string): Uint8Array {
  return typeof data === 'string' ? Buffer.from(data) : data;
}
