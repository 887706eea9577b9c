/**
 * Takes the journal's place on a local node with slots. Each unit has a file, and `start` has a cursor with
 * the sizes that the files had when this boot began.
 */
import path from 'node:path';
import { open, readFile } from '../../base/host/async-files.ts';
import type { JournalOptions, JournalPart } from './read-journal.ts';

/** The unit of each file. */
export const logFiles = { agent: 'trivet.service', containerd: 'containerd.service', system: null } as const;
export const startFile = 'start';

export function formatCursor(fields: Readonly<Record<string, string | number>>): string {
  return Object.entries(fields)
    .map((field) => field.join('='))
    .join(';');
}

/** Returns the files one after the other, because their lines have no common order. */
export async function readLogFiles(
  directory: string,
  { choice, after, lines, maxBytes }: JournalOptions,
): Promise<JournalPart> {
  const parse = (cursor: string): Record<string, string> =>
    Object.fromEntries(cursor.split(';').map((field) => field.split('=')));
  const start = parse(await readFile(path.join(directory, startFile), 'utf8'));
  const cursor = after !== null && parse(after).b === start.b ? parse(after) : start;
  const units = choice.filter((word) => word.startsWith('--unit='));
  const chosen = Object.entries(logFiles).filter(
    ([, unit]) => units.length === 0 || units.includes(`--unit=${unit}`),
  );
  let text = '';
  for (const [name] of chosen) {
    await using file = await open(path.join(directory, name));
    const { size } = await file.stat();
    const seen = Math.min(size, Number.parseInt(cursor[name] ?? '', 10) || 0);
    const from = Math.max(seen, size - Math.floor(maxBytes / chosen.length));
    const { buffer } = await file.read(Buffer.alloc(size - from), { position: from });
    const end = buffer.lastIndexOf('\n') + 1;
    text += buffer.toString('utf8', from > seen ? buffer.indexOf('\n') + 1 : 0, end);
    cursor[name] = String(from + end);
  }
  const all = text.split(/(?<=\n)/);
  const first = after === null && lines !== undefined ? Math.max(0, all.length - lines) : 0;
  return { text: all.slice(first).join(''), cursor: formatCursor(cursor) };
}
