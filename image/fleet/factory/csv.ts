/**
 * Parses tables that were saved by spreadsheets: RFC 4180 with commas, tabs, or semicolons (used where the
 * comma is the decimal separator). Pure.
 */

export interface CsvRow {
  /** The line in which the row begins. */
  readonly line: number;
  /** The cells without surrounding spaces. */
  readonly cells: readonly string[];
  /** The same cells, but with a leading equals sign, and with all that stands in quotation marks. */
  readonly exact: readonly string[];
}

export interface Csv {
  /** All rows except empty ones and comments (`#`). */
  readonly rows: readonly CsvRow[];
  /** The line of an unclosed quotation mark, or null. */
  readonly unclosedQuote: number | null;
}

/** The content of a cell whose formula has failed, in English and German. */
export const failedFormula = /^#(N\/A|NV|REF!|BEZUG!|NAME\?|VALUE!|WERT!|DIV\/0!|NUM!|ZAHL!|NULL!)$/i;

/** A long number of which a spreadsheet has kept only the first digits. */
export const shortenedNumber = /^[+-]?\d+([.,]\d+)?E[+-]\d+$/i;

const separators = ['\t', ';', ','] as const;
/** Numbers such as `1,23457E+11` and `123456789012,00`, in which the comma is the decimal separator. */
const decimals = /\d,\d+E[+-]\d+|\d{5},0+(?!\d)/gi;

export function parseCsv(text: string): Csv {
  // Excel can name the separator in an extra first line, `sep=;`.
  const named = /^sep=(.)\r?\n/i.exec(text)?.[1];
  const content = named === undefined ? text : text.replace(/^[^\n]*/, '');
  const separator = named ?? separatorOf(content);
  const rows: CsvRow[] = [];
  let cells: string[] = [];
  let exact: string[] = [];
  let cell = '';
  let cellStart = 0;
  let line = 1;
  let rowLine = 1;
  let quotedSince: number | null = null;
  const endCell = (end: number): void => {
    const quoted = /^\s*=?"(.*)"\s*$/s.exec(content.slice(cellStart, end))?.[1];
    exact.push(quoted?.replaceAll('""', '"') ?? cell.trim());
    cells.push(cell);
    cell = '';
    cellStart = end + 1;
  };
  const endRow = (end: number): void => {
    endCell(end);
    const all = cells.map(withoutFormula);
    if (all.some((one) => one !== '') && !isComment(all)) rows.push({ line: rowLine, cells: all, exact });
    cells = [];
    exact = [];
  };
  for (let at = 0; at < content.length; at += 1) {
    const character = content[at]!;
    if (character === '\n') line += 1;
    if (quotedSince !== null) {
      if (character !== '"') cell += character;
      else if (content[at + 1] === '"') {
        cell += '"';
        at += 1;
      } else quotedSince = null;
    } else if (character === '"' && /^\s*=?$/.test(cell)) quotedSince = line;
    else if (character === separator) endCell(at);
    else if (character === '\n') {
      endRow(at);
      rowLine = line;
    } else cell += character;
  }
  endRow(content.length);
  return { rows, unclosedQuote: quotedSince };
}

/**
 * Whether a row is a comment, which begins with "#". A row with several cells is a comment only if it begins
 * with "# " or "##", because a column may be called "#" or have values such as "#1".
 */
function isComment([first = '', ...others]: readonly string[]): boolean {
  if (!first.startsWith('#') || failedFormula.test(first)) return false;
  return others.length === 0 || /^#[\s#]/.test(first);
}

/**
 * Chooses the first separator that occurs outside quotes in at least two thirds of the lines. A single
 * occurrence is not enough, because a serial number may contain a comma. If no separator qualifies, returns a
 * character that cannot occur, so that each line is one cell.
 */
function separatorOf(text: string): string {
  // A cell in quotes can have several lines.
  const lines = text
    .replaceAll(/(?<=[,;\t])("[^"]*")+/g, '""')
    .split('\n')
    .filter((line) => line.trim() !== '' && !/^#[\s#]/.test(line));
  const bare = lines.map((line) => line.replaceAll(/"[^"]*"/g, '').replaceAll(decimals, ''));
  const isIn = (separator: string): number => bare.filter((line) => line.includes(separator)).length;
  return separators.find((separator) => isIn(separator) * 3 >= Math.max(1, bare.length) * 2) ?? '\0';
}

/**
 * Extracts the text from a formula such as `="00123"`. Such formulas keep a spreadsheet from converting the
 * text to a number.
 */
function withoutFormula(cell: string): string {
  const text = cell.trim();
  return (/^="?([^="][^"]*)"?$/.exec(text)?.[1] ?? text).trim();
}
