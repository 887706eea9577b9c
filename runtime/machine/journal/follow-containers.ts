/**
 * Follows the logs of this machine's containers, for syslog. Their files are the queue. The cursor is the
 * time before which all lines were read, so it stays short for any number of containers.
 */
import path from 'node:path';
import { glob, open, stat } from '../../base/host/async-files.ts';
import { dateNow, sleep } from '../../base/host/time.ts';
import type { JournalEntry } from './follow-journal.ts';

export interface ContainerLogs {
  /** It has the files `NAMESPACE_POD_UID/CONTAINER/RUN.log`, and full ones with a number after that. */
  readonly directory: string;
  /** Without a cursor, earlier lines are left out. In milliseconds since 1970. */
  readonly since: number;
  readonly pollMilliseconds?: number;
}

/** Older lines of a file are skipped, so that a flood neither fills the memory nor hides other containers. */
const maxBacklogBytes = 256 * 1024;
const userFacility = '1';

/** Throws when the signal aborts. */
export async function* followContainers(
  { directory, since, pollMilliseconds = 2_000 }: ContainerLogs,
  after: string | null,
  signal: AbortSignal,
): AsyncGenerator<JournalEntry> {
  let cursor = after ?? `t=${since}`;
  let notBefore = Number(cursor.slice(2));
  let offsets = new Map<string, number>();
  for (;;) {
    const [next, reached] = [`t=${dateNow()}`, new Map<string, number>()];
    let held: object | null = null;
    for (const file of await listLogs(directory)) {
      const known = offsets.get(file.id) ?? (file.mtimeMs < notBefore - 1_000 ? file.size : 0);
      const from = known > file.size ? 0 : known;
      const { entries, end } = await readLines(file, from, notBefore).catch(() => ({
        entries: [],
        end: from,
      }));
      reached.set(file.id, end);
      for (const entry of entries) {
        if (held !== null) yield { ...held, __CURSOR: cursor };
        held = entry;
      }
    }
    // Only the last line of a pass moves the cursor, because each file has its own order.
    if (held !== null) yield { ...held, __CURSOR: next };
    [cursor, offsets, notBefore] = [next, reached, 0];
    await sleep(pollMilliseconds, null, { signal });
  }
}

/** The oldest comes first. A file keeps its `id` when it is renamed. */
async function listLogs(directory: string) {
  const files = [];
  for await (const name of glob('*/*/*.log*', { cwd: directory })) {
    const file = path.join(directory, name);
    const found = await stat(file).catch(() => null);
    if (!found?.isFile()) continue;
    const { ino, size, mtimeMs, birthtimeMs } = found;
    files.push({ file, name, ino, size, mtimeMs, id: `${path.dirname(name)} ${ino} ${birthtimeMs}` });
  }
  return files.sort((a, b) => a.mtimeMs - b.mtimeMs || b.name.length - a.name.length);
}

type LogFile = Awaited<ReturnType<typeof listLogs>>[number];

/** Reads only complete lines, in CRI's format `TIME STREAM TAG TEXT`. */
async function readLines({ file, name, ino, size }: LogFile, from: number, notBefore: number) {
  if (from === size) return { entries: [], end: from };
  await using handle = await open(file);
  if ((await handle.stat()).ino !== ino) return { entries: [], end: from };
  const start = Math.max(from, size - maxBacklogBytes);
  const { buffer } = await handle.read(Buffer.alloc(size - start), { position: start });
  const length = buffer.lastIndexOf('\n') + 1;
  const lines = buffer
    .toString('utf8', start > from ? buffer.indexOf('\n') + 1 : 0, length)
    .split('\n')
    .flatMap((line) => {
      const [, time = '', text] = /^(\S+) \S+ \S+ (.*)$/s.exec(line) ?? [];
      return text === undefined ? [] : { time: Date.parse(time), text };
    });
  if (start > from && lines[0])
    lines.unshift({
      ...lines[0],
      text: `trivet: warning: up to ${start - from} bytes of this log were skipped`,
    });
  const [folder = '', container] = name.split(path.sep);
  const source = {
    SYSLOG_FACILITY: userFacility,
    SYSLOG_IDENTIFIER: container,
    _PID: folder.split('_', 2).join('/'),
  };
  const entries = lines
    .filter(({ time }) => time >= notBefore)
    .map(({ time, text }) => ({ ...source, MESSAGE: text, __REALTIME_TIMESTAMP: time * 1_000 }));
  return { entries, end: start + length };
}
