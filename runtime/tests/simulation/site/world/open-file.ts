/** The file descriptors of a simulated program. */
import { constants } from 'node:fs';
import { threadState } from '../host/thread-state.ts';
import { type Disk, Inode } from './disk.ts';
import { systemError } from './system-error.ts';
import { current } from './world.ts';

const { O_APPEND, O_CREAT, O_DSYNC, O_EXCL, O_TRUNC } = constants;
const flagOfLetter: Readonly<Record<string, number>> = {
  w: O_CREAT | O_TRUNC,
  a: O_CREAT | O_APPEND,
  x: O_EXCL,
};

export const descriptors = threadState((): (OpenFile | null)[] => []);

export const disk = (): Disk => current().computer.disk;

export function fileOf(descriptor: number): OpenFile {
  const file = descriptors()[descriptor];
  if (!file) throw systemError('EBADF', `descriptor ${descriptor}`);
  return file;
}

export class OpenFile {
  readonly inode: Inode;
  readonly #path: string;
  readonly #flags: number;
  #position = 0;

  constructor(file: string, flags: string | number) {
    const reopened = file.startsWith('/proc/self/fd/') ? fileOf(Number(file.split('/').at(-1))) : null;
    this.#path = reopened === null ? file : reopened.#path;
    this.#flags =
      typeof flags === 'number' ? flags : [...flags].reduce((all, one) => all | (flagOfLetter[one] ?? 0), 0);
    const found = reopened?.inode ?? disk().find(file);
    if (found ? this.#flags & O_EXCL : !(this.#flags & O_CREAT))
      throw systemError(found ? 'EEXIST' : 'ENOENT', file);
    this.inode = found ?? new Inode('file');
    if (found === undefined) disk().link([file, this.inode]);
    if (this.#flags & O_TRUNC) disk().replace(this.inode, Buffer.alloc(0));
  }

  read(target: Uint8Array, position: number | null): number {
    const length = this.inode.read(position ?? this.#position, target.length).copy(target);
    if (position === null) this.#position += length;
    return length;
  }

  write(bytes: Uint8Array, position: number | null): number {
    const offset = this.#flags & O_APPEND ? this.inode.size : (position ?? this.#position);
    const grows = offset + bytes.length > this.inode.size;
    if (grows && disk().isFull && this.#path.startsWith('/var/')) throw systemError('ENOSPC', this.#path);
    disk().write(this.inode, bytes, offset);
    if (this.#flags & O_DSYNC) disk().sync(this.inode);
    if (position === null) this.#position += bytes.length;
    return bytes.length;
  }
}
