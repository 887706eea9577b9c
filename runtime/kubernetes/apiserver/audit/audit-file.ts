/**
 * Writes lines to a file in the background. Lines are dropped and counted if the disk is too slow or fails. A
 * full file is rotated (renamed). If there are then too many old files, the oldest is deleted.
 */
import path from 'node:path';
import { appendFile, mkdir, rename, rm, stat } from '../../../base/host/async-files.ts';

export interface AuditFileOptions {
  readonly file: string;
  /**
   * Size limit of a file. The file is rotated before a write would exceed this limit. An empty file is never
   * rotated.
   */
  readonly maxBytes: number;
  /** Limit on old files that are kept besides the current one. Above it, the oldest is deleted. */
  readonly maxFiles: number;
  /** Called with a message when lines are lost. */
  readonly onFault: (sentence: string) => void;
}

export interface AuditFile {
  readonly write: (line: string) => void;
  /** Resolves when all lines are written or lost. */
  readonly close: () => Promise<void>;
}

/** Limit on the total size of the lines that wait for the disk. Above it, new lines are dropped. */
const maxWaitingBytes = 16 * 1024 * 1024;

export function openAuditFile(options: AuditFileOptions): AuditFile {
  let waiting: string[] = [];
  let waitingBytes = 0;
  let lost = 0;
  /** True from the first dropped line until the disk has caught up. */
  let isBehind = false;
  let writing: Promise<void> | null = null;
  let size: number | null = null;
  const drain = async (): Promise<void> => {
    while (waiting.length > 0) {
      const lines = waiting;
      const bytes = waitingBytes;
      [waiting, waitingBytes] = [[], 0];
      try {
        size = await makeRoom(options, size ?? (await beginFile(options.file)), bytes);
        await appendFile(options.file, lines.join(''), { mode: 0o600 });
        size += bytes;
      } catch (error) {
        lost += lines.length;
        // The failed write may have added a part of the lines: read the size again before the next write.
        size = null;
        options.onFault(`audit events lost so far: ${lost} (${(error as Error).message})`);
      }
    }
    isBehind = false;
    writing = null;
  };
  return {
    write: (line) => {
      const text = `${line}\n`;
      const bytes = Buffer.byteLength(text);
      if (waitingBytes + bytes > maxWaitingBytes) {
        lost += 1;
        if (!isBehind) options.onFault('audit events are lost because the disk is too slow');
        isBehind = true;
        return;
      }
      waiting.push(text);
      waitingBytes += bytes;
      writing ??= drain();
    },
    close: async () => {
      while (writing !== null) await writing;
    },
  };
}

async function beginFile(file: string): Promise<number> {
  await mkdir(path.dirname(file), { recursive: true });
  const known = await stat(file).catch(() => null);
  return known?.size ?? 0;
}

/** @returns the size of the file that the next lines are written to */
async function makeRoom(
  { file, maxBytes, maxFiles }: AuditFileOptions,
  size: number,
  bytes: number,
): Promise<number> {
  if (size === 0 || size + bytes <= maxBytes) return size;
  await rm(`${file}.${maxFiles}`, { force: true });
  for (let number = maxFiles - 1; number >= 1; number -= 1) {
    await rename(`${file}.${number}`, `${file}.${number + 1}`).catch(ignoreMissing);
  }
  if (maxFiles > 0) await rename(file, `${file}.1`);
  else await rm(file);
  return 0;
}

function ignoreMissing(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ENOENT') throw error;
}
