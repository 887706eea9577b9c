/**
 * Searches the data partition of a machine that is off: for files, and for leftover bytes of deleted files.
 */
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readSync, rmSync } from 'node:fs';
import { sectorSize } from '../../../../../runtime/base/formats/gpt/layout.ts';
import { findPartition, offsetOf } from './disk-surgery.ts';

const chunkBytes = 8 * 1024 * 1024;

export interface DataPartition {
  /**
   * Copies a file out of the file system. `name` is relative to /var. If the file does not exist, this throws
   * no error and does not write `target`.
   */
  copyFile(name: string, target: string): void;
  /**
   * Returns the names of the sequences in `wanted` that occur anywhere on the partition: in files, in the
   * journal, or in free blocks.
   */
  find(wanted: Readonly<Record<string, Buffer>>): string[];
}

/**
 * Calls `use` with the data partition of a disk in QEMU's format (qcow2), and returns the result of `use`.
 */
export function withDataPartition<Result>(
  diskFile: string,
  use: (partition: DataPartition) => Result,
): Result {
  const raw = `${diskFile}.raw`;
  const partition = findPartition(diskFile, 'data');
  const from = offsetOf(partition);
  try {
    execFileSync('qemu-img', ['convert', '-f', 'qcow2', '-O', 'raw', diskFile, raw]);
    return use({
      copyFile: (name, target) => {
        const request = `dump ${name} ${target}`;
        const env = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
        execFileSync('debugfs', ['-R', request, `${raw}?offset=${from}`], { stdio: 'pipe', env });
      },
      find: (wanted) => findBytes(raw, from, from + partition.sectors * sectorSize, wanted),
    });
  } finally {
    rmSync(raw, { force: true });
  }
}

function findBytes(
  file: string,
  from: number,
  to: number,
  wanted: Readonly<Record<string, Buffer>>,
): string[] {
  const longest = Math.max(...Object.values(wanted).map(({ length }) => length));
  const found = new Set<string>();
  const handle = openSync(file, 'r');
  // Consecutive chunks overlap, so that a sequence that crosses a chunk boundary is found too.
  const buffer = Buffer.alloc(chunkBytes + longest);
  try {
    for (let at = from; at < to; at += chunkBytes) {
      const count = readSync(handle, buffer, 0, Math.min(buffer.length, to - at), at);
      const piece = buffer.subarray(0, count);
      for (const [name, bytes] of Object.entries(wanted)) if (piece.includes(bytes)) found.add(name);
    }
  } finally {
    closeSync(handle);
  }
  return [...found].sort();
}
