/**
 * Reads the audit log across its rotated files, for `trivet logs audit` and for syslog. A cursor names a file
 * by its inode and its first bytes, because a rotation changes the names, and inodes are used again.
 */

import { hash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import path from 'node:path';
import type { ValidParams } from '../../../admin/methods.ts';
import type { LogsAnswer } from '../../../admin/protocol.ts';
import { AdminRefusal } from '../../../admin/server.ts';
import { open } from '../../../base/host/async-files.ts';
import type { Config } from '../../../config/schema.ts';

/** One answer has at most this size. A longer event is split. */
const maxBytes = 2 * 1024 * 1024;
/** These bytes of the first event contain its ID and its stage. */
const headBytes = 256;

interface LogFile {
  readonly id: string;
  readonly size: number;
  readonly handle: FileHandle;
}

export function auditFileOf({ api, dataDirectory }: Config): string {
  return api.audit?.file ?? path.join(dataDirectory, 'audit', 'audit.log');
}

/** Rejects with `AdminRefusal`. */
export async function answerAuditLog(
  config: Config,
  { lines, after }: Pick<ValidParams<'logs'>, 'lines' | 'after'>,
): Promise<LogsAnswer> {
  const file = auditFileOf(config);
  const start = after ?? (await findLastLines(file, lines));
  if (start === '' && config.api.audit === undefined)
    throw new AdminRefusal(
      'refused',
      "There is no audit log. To switch it on: trivet config set api.audit '{}'",
    );
  return await readAuditAfter(file, start);
}

/** Returns whole lines. If the cursor's file is gone, the oldest file is read. */
export function readAuditAfter(file: string, cursor: string): Promise<LogsAnswer & { cursor: string }> {
  return withFiles(file, async (files) => {
    const [, id, offset] = /^f=(\w+);o=(\d+)$/.exec(cursor) ?? [];
    const first = Math.max(
      0,
      files.findIndex((one) => one.id === id),
    );
    for (const one of files.slice(first)) {
      const start = one.id === id ? Number(offset) : 0;
      const bytes = await read(one.handle, start, Math.min(maxBytes, one.size - start));
      const length = bytes.lastIndexOf('\n') + 1 || (bytes.length === maxBytes ? maxBytes : 0);
      if (length === 0) continue;
      const hasMore = one !== files.at(-1) || bytes.length === maxBytes;
      return { text: bytes.toString('utf8', 0, length), cursor: cursorAt(one, start + length), hasMore };
    }
    return { text: '', cursor };
  });
}

/** Returns the cursor before the last lines; '' if there is no log. */
function findLastLines(file: string, lines: number): Promise<string> {
  return withFiles(file, async (files) => {
    let left = lines;
    for (const one of files.toReversed()) {
      for (let end = one.size; end > 0; end -= maxBytes) {
        const start = Math.max(0, end - maxBytes);
        const bytes = await read(one.handle, start, end - start);
        for (let at = bytes.lastIndexOf('\n'); at >= 0; at = bytes.subarray(0, at).lastIndexOf('\n')) {
          if (left === 0) return cursorAt(one, start + at + 1);
          left -= 1;
        }
      }
    }
    return files[0] ? cursorAt(files[0], 0) : '';
  });
}

/** Gives `use` the files, the oldest first. */
async function withFiles<Result>(file: string, use: (files: readonly LogFile[]) => Promise<Result>) {
  await using opened = new AsyncDisposableStack();
  const files = new Map<string, LogFile>();
  // During a rotation, one name is missing, and a file can be met under two names.
  for (let number = 0, missing = 0; missing < 2; number += 1) {
    const handle = opened.use(await open(number === 0 ? file : `${file}.${number}`).catch(ignoreMissing));
    missing = handle === null ? missing + 1 : 0;
    const { size = 0, ino } = (await handle?.stat()) ?? {};
    if (handle === null || size < headBytes) continue;
    const id = hash('sha256', await read(handle, 0, headBytes)).slice(0, 16) + String(ino);
    files.set(id, { id, size, handle });
  }
  return await use([...files.values()].reverse());
}

function ignoreMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw new AdminRefusal(
    'unreadable',
    `The audit log cannot be read (${error.message}): check api.audit.file.`,
  );
}

async function read(handle: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(Math.max(0, length)), position });
  return buffer.subarray(0, bytesRead);
}

function cursorAt({ id }: LogFile, offset: number): string {
  return `f=${id};o=${offset}`;
}
