/**
 * Reads the files of a container's log one after the other, even while they are renamed. The reader
 * recognizes a file by its inode, because the name changes.
 */
import type { FileHandle } from 'node:fs/promises';
import { open } from '../../../base/host/async-files.ts';
import { statSync } from '../../../base/host/files.ts';
import { fullFiles } from './log-files.ts';

interface Part {
  readonly handle: FileHandle;
  readonly inode: number;
  /** The file's number; null while the engine writes into it. */
  readonly number: number | null;
}

export class LogReader {
  readonly #file: string;
  #part: Part;
  /** All files up to this number have been read. */
  #done: number;
  #position = 0;

  private constructor(file: string, part: Part, done: number) {
    this.#file = file;
    this.#part = part;
    this.#done = done;
  }

  /**
   * @param after skips the files up to this number
   * @throws the file system's error if there is no such log
   */
  static async open(file: string, after = 0): Promise<LogReader> {
    return new LogReader(file, await openAfter(file, after), after);
  }

  get handle(): FileHandle {
    return this.#part.handle;
  }

  /** Reads the next bytes into the buffer. Returns their number; 0 at the end of the file. */
  async read(buffer: Buffer): Promise<number> {
    const { bytesRead } = await this.#part.handle.read(buffer, 0, buffer.length, this.#position);
    this.#position += bytesRead;
    return bytesRead;
  }

  moveTo(position: number): void {
    this.#position = position;
  }

  /**
   * Checks whether the log continues in a newer file.
   * @returns `newest` if this is the newest file, and `full` if a newer one exists. `changing` if the file
   * has just been renamed: the engine may still write into it, so read again before the next call.
   */
  look(): 'newest' | 'changing' | 'full' {
    if (this.#part.number !== null) return 'full';
    const [first, second] = fullFiles(this.#file).filter((number) => number > this.#done);
    if (first === undefined) return 'newest';
    const isOwn = inodeOf(`${this.#file}.${first}`) === this.#part.inode;
    if (isOwn && second === undefined && inodeOf(this.#file) === null) return 'newest';
    // If this file was already removed, its number is unknown. The oldest remaining file follows it.
    this.#part = { ...this.#part, number: isOwn ? first : first - 1 };
    return 'changing';
  }

  /** Continues with the next file. Call this when `look` has returned `full`. */
  async next(): Promise<void> {
    const done = this.#part.number ?? this.#done;
    const part = await openAfter(this.#file, done);
    await this.close();
    this.#part = part;
    this.#done = done;
    this.#position = 0;
  }

  close(): Promise<void> {
    return this.#part.handle.close();
  }
}

async function openAfter(file: string, done: number): Promise<Part> {
  for (;;) {
    const number = fullFiles(file).find((one) => one > done) ?? null;
    const name = number === null ? file : `${file}.${number}`;
    const handle = await open(name, 'r').catch((error: NodeJS.ErrnoException) => {
      // If the file was renamed or removed in the meantime, look again.
      if (error.code === 'ENOENT' && fullFiles(file).some((one) => one > done)) return null;
      throw error;
    });
    if (handle === null) continue;
    const { ino: inode } = await handle.stat();
    const isFirst = number !== null || !fullFiles(file).some((one) => one > done);
    if (isFirst) return { handle, inode, number };
    await handle.close();
  }
}

function inodeOf(file: string): number | null {
  return statSync(file, { throwIfNoEntry: false })?.ino ?? null;
}
