/**
 * All results of one version, as a table that only grows. Each row has a checksum, and names the row
 * before it. So an edited or added row shows, and so does a removed one that had a successor. Git can still
 * join the rows of two computers.
 */
import { hash } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

const columns = [
  'code',
  'check',
  'outcome',
  'seconds',
  'date',
  'seed',
  'qemu',
  'remarks',
  'previous',
  'checksum',
];
const head = columns.join('\t');

export interface Result {
  /** The result of `hashOfCode`. */
  readonly code: string;
  readonly check: string;
  readonly outcome: 'passed' | 'failed' | 'skipped';
  readonly seconds: number;
  readonly date: string;
  readonly seed: string;
  readonly qemu: string;
  /** The failed assertions, or the reasons for skipping. */
  readonly remarks: readonly string[];
}

export function readRecord(file: string): Result[] {
  return readRows(file).map(
    ([code = '', check = '', outcome, seconds, date = '', seed = '', qemu = '', remarks = '']) => ({
      code,
      check,
      outcome: outcome as Result['outcome'],
      seconds: Number(seconds),
      date,
      seed,
      qemu,
      remarks: JSON.parse(remarks),
    }),
  );
}

export function addResult(file: string, result: Result): void {
  const { code, check, outcome, seconds, date, seed, qemu, remarks } = result;
  const previous = readRows(file).at(-1)?.at(-1) ?? '';
  const cells = [
    code,
    check,
    outcome,
    seconds.toFixed(0),
    date,
    seed,
    qemu,
    JSON.stringify(remarks),
    previous,
  ];
  const row = [...cells, checksumOf(cells)].join('\t');
  appendFileSync(file, existsSync(file) ? `${row}\n` : `${head}\n${row}\n`, { flush: true });
}

function readRows(file: string): string[][] {
  const seen = new Set<string | undefined>(['']);
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split(/\r?\n/) : [];
  return lines.flatMap((line, index) => {
    if (line === '' || line === head) return [];
    const cells = line.split('\t');
    const refuse = (fault: string) =>
      new Error(`${file}, line ${index + 1} ${fault}: restore the file from git.`);
    if (cells.at(-1) !== checksumOf(cells.slice(0, -1))) throw refuse('was not written by the check');
    if (!seen.has(cells.at(-2))) throw refuse('follows a row that was removed');
    if (seen.has(cells.at(-1))) return [];
    seen.add(cells.at(-1));
    return [cells];
  });
}

function checksumOf(cells: readonly string[]): string {
  return hash('sha256', cells.join('\t')).slice(0, 12);
}

/** The time in which at least one of these checks ran. Pauses between runs do not count. */
export function elapsedSeconds(results: readonly Result[]): number {
  const spans = results.map(({ date, seconds }) => {
    const end = Date.parse(date) / 1000;
    return { start: end - seconds, end };
  });
  let elapsed = 0;
  let countedUntil = 0;
  for (const { start, end } of spans.sort((a, b) => a.start - b.start)) {
    elapsed += Math.max(0, end - Math.max(start, countedUntil));
    countedUntil = Math.max(countedUntil, end);
  }
  return elapsed;
}
