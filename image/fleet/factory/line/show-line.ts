/** Formats the machines of a line, as the live table and as the record. Pure. */
import { alignColumns } from '../../../../runtime/cli/align-columns.ts';
import { csvCell } from '../batch-files.ts';
import type { LineRow } from './line.ts';

/** If not all machines fit, the passed ones are left out first. The last line is the summary. */
export function tableOf(rows: readonly LineRow[], strangers: ReadonlySet<string>, maxRows: number): string[] {
  const seen = rows.filter(({ progress }) => progress !== undefined);
  const count = (step: string): number => seen.filter(({ progress }) => progress?.step === step).length;
  const isPassed = ({ progress }: LineRow): number => Number(progress?.step === 'passed');
  const shown = new Set(seen.toSorted((a, b) => isPassed(a) - isPassed(b)).slice(0, maxRows));
  const cells = seen
    .filter((row) => shown.has(row))
    .map((row) => [row.serial, row.name ?? row.id, row.progress?.step ?? '', detailOf(row)]);
  const others = strangers.size === 0 ? '' : `; not in the batch: ${[...strangers].slice(-5).join(', ')}`;
  const summary = `${count('passed')} of ${rows.length} passed, ${count('failed')} failed, ${rows.length - seen.length} not seen${others}`;
  return [...alignColumns([['SERIAL', 'NAME', 'STEP', 'DETAIL'], ...cells]), summary];
}

export function recordOf(rows: readonly LineRow[]): string {
  const head = ['serial', 'site', 'name', 'version', 'result', 'detail', 'card', 'time'];
  const body = rows.map((row) => {
    const { version = '', step, card = '', changedAt = '' } = row.progress ?? {};
    const result = step === 'passed' || step === 'failed' ? step : step ? `unfinished (${step})` : 'not seen';
    return [row.serial, row.site, row.name ?? '', version, result, detailOf(row), card, changedAt];
  });
  // Excel reads UTF-8 only with the byte order mark.
  return `\ufeff${[head, ...body].map((cells) => `${cells.map(textCell).join(',')}\r\n`).join('')}`;
}

function detailOf({ progress }: LineRow): string {
  const { detail = '', otherCards = [] } = progress ?? {};
  const others =
    otherCards.length === 0 ? '' : `refused the same serial number from ${otherCards.join(', ')}`;
  return [others, detail].filter(Boolean).join('; ');
}

/**
 * Keeps a spreadsheet from running a cell as a formula, and from turning it into a number or a date. Some
 * spreadsheets divide a line at its semicolons, so a formula after one is marked as text too.
 */
function textCell(text: string): string {
  if (/^\d[\d.,/ Ee+-]*$/.test(text)) return csvCell(`="${text}"`);
  return csvCell(text.replaceAll(/\p{Cc}/gu, ' ').replaceAll(/(^|;)(?=[\s"]*[=+@-])/g, "$1'"));
}
