/** Finds the position in a container's log for `--tail` or `--since`. */
import type { FileHandle } from 'node:fs/promises';
import { statSync } from '../../../base/host/files.ts';
import { fullFiles } from './log-files.ts';
import { readLogLine } from './log-line.ts';
import { LogReader } from './log-reader.ts';

const blockBytes = 64 * 1024;
const newline = 0x0a;

/**
 * Opens the log at its last `count` lines.
 * @throws the file system's error if there is no such log
 */
export async function openAtTail(file: string, count: number): Promise<LogReader> {
  let missing = count;
  // Go from the newest file to the oldest. `LogReader.open(file, after)` opens the first file whose number is
  // above `after`.
  for (const after of [...fullFiles(file), 0].toSorted((a, b) => b - a)) {
    const reader = await LogReader.open(file, after);
    const { position, found } = await startOfTail(reader.handle, missing);
    missing -= found;
    if (missing <= 0 || after === 0) {
      reader.moveTo(position);
      return reader;
    }
    await reader.close();
  }
  return await LogReader.open(file);
}

/** Opens the log at the first file that may contain lines written at or after `sinceMilliseconds`. */
export async function openSince(file: string, sinceMilliseconds: number): Promise<LogReader> {
  const old = fullFiles(file).filter((number) => {
    const { mtimeMs = 0 } = statSync(`${file}.${number}`, { throwIfNoEntry: false }) ?? {};
    return mtimeMs < sinceMilliseconds;
  });
  return await LogReader.open(file, old.at(-1) ?? 0);
}

interface Tail {
  /** The position at which the last lines of the file begin. */
  readonly position: number;
  /** The number of lines after `position`. The parts of a split line count as one line. */
  readonly found: number;
}

async function startOfTail(handle: FileHandle, count: number): Promise<Tail> {
  const { size } = await handle.stat();
  let found = 0;
  let end = size;
  /**
   * The file is read backwards, so a block can start in the middle of a line. This variable keeps that
   * partial line until the preceding block is read.
   */
  let rest: Buffer = Buffer.alloc(0);
  while (end > 0) {
    const start = Math.max(0, end - blockBytes);
    const block = Buffer.alloc(end - start);
    await handle.read(block, 0, block.length, start);
    const text = Buffer.concat([block, rest]);
    let lineEnd = text.length;
    for (let at = text.lastIndexOf(newline, lineEnd - 1); at >= 0; at = text.lastIndexOf(newline, at - 1)) {
      const line = readLogLine(text.toString('utf8', at + 1, lineEnd));
      if (line !== null && !line.isPart) {
        if (found === count) return { position: start + lineEnd + 1, found };
        found += 1;
      }
      lineEnd = at;
      if (at === 0) break;
    }
    rest = text.subarray(0, lineEnd);
    end = start;
  }
  const first = readLogLine(rest.toString('utf8'));
  if (first === null || first.isPart) return { position: 0, found };
  return found === count ? { position: rest.length + 1, found } : { position: 0, found: found + 1 };
}
