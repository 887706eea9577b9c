/**
 * Reads serial numbers from a list with one number in each line, or from a table saved by a spreadsheet
 * (CSV). A wrong serial number would bind a device's voucher to a machine that does not exist, and nobody
 * would notice until the device is on site. So any doubtful value causes an error with the line number. Pure.
 */
import { cleanSerial } from '../../../runtime/cluster/vouchers/format/clean-serial.ts';
import { BuildError } from '../../base/build-error.ts';
import { type CsvRow, failedFormula, parseCsv, shortenedNumber } from './csv.ts';

interface Cell {
  readonly line: number;
  readonly text: string;
}

/** @param file the file's name, for messages. @throws BuildError `factory`. */
export function readSerials(text: string, file: string): readonly string[] {
  const refuse = (line: number, why: string): BuildError =>
    new BuildError('factory', `${file}, line ${line}: ${why}`);
  const { rows, unclosedQuote } = parseCsv(text);
  if (unclosedQuote !== null) throw refuse(unclosedQuote, 'a quotation mark (") is not closed');
  const cells = cellsOf(rows, refuse);
  const seen = new Map<string, number>();
  for (const { line, text: serial } of cells) {
    const why = whyNot(serial);
    if (why !== null) throw refuse(line, why);
    const before = seen.get(serial);
    if (before !== undefined) throw refuse(line, `the serial number ${serial} is already in line ${before}.`);
    seen.set(serial, line);
  }
  checkRounded(cells, refuse);
  if (seen.size === 0)
    throw new BuildError('factory', `${file} has no serial number: write one number in each line.`);
  return [...seen.keys()];
}

type Refuse = (line: number, why: string) => BuildError;

/** Headings for a column of serial numbers, without spaces and punctuation. */
const headings =
  /^(device|machine|hardware|geräte|maschinen|system)?(serials?|serial(number|no|nr|num|id)s?|sn|sno|servicetags?|seriennummern?|seriennr|snr|fabriknummern?|numérosdesérie|numérodesérie|nodesérie|nsérie|númerosdeserie|númerodeserie|ndeserie|númerodesérie|numerodiserie|numeridiserie|numeroseriale|matricola|serienummers?|serienr|serienumre|numerseryjny|numeryseryjne|sarjanumero|序列号|シリアル番号)$/;
/** The headings are searched for in this many rows, because titles may stand above them. */
export const rowsBeforeHeading = 10;

export function isSerialHeading(text: string): boolean {
  return headings.test(text.toLowerCase().replaceAll(/[\s._:/#°º-]+/g, ''));
}

/** The cells of the column with the serial numbers. */
function cellsOf(rows: readonly CsvRow[], refuse: Refuse): readonly Cell[] {
  const headingRow = rows.slice(0, rowsBeforeHeading).findIndex(({ cells }) => cells.some(isSerialHeading));
  if (headingRow >= 0) {
    const { line, cells } = rows[headingRow]!;
    const column = cells.findIndex(isSerialHeading);
    if (cells.filter(isSerialHeading).length > 1)
      throw refuse(line, 'several columns are called serial number: save only the right one');
    return valuesIn(rows.slice(headingRow + 1), column, refuse);
  }
  const width = Math.max(0, ...rows.map(({ cells }) => cells.length));
  if (width > 1) return valuesIn(rows, clearColumn(rows, width, refuse), refuse);
  const all = valuesIn(rows, 0, refuse);
  const [first, ...rest] = all;
  const hasDigit = ({ text }: Cell): boolean => /\d/.test(text);
  if (first !== undefined && rest.length > 1 && !hasDigit(first) && rest.every(hasDigit))
    throw refuse(
      first.line,
      `${JSON.stringify(first.text)} looks like the heading of the column: remove it. If it is a serial number, write "serial" into a line above it`,
    );
  return all;
}

function valuesIn(rows: readonly CsvRow[], column: number, refuse: Refuse): readonly Cell[] {
  return rows.map(({ line, cells }) => {
    const text = cells[column] ?? '';
    if (text === '') throw refuse(line, 'this row has no serial number: add it, or remove the row');
    return { line, text };
  });
}

/**
 * Finds the column with the serial numbers in a table without headings: the only column whose values are all
 * different and can be serial numbers.
 */
function clearColumn(rows: readonly CsvRow[], width: number, refuse: Refuse): number {
  const columns = Array.from({ length: width }, (_, column) => column).filter((column) => {
    const values = rows.map(({ cells }) => cells[column] ?? '');
    return values.every(looksLikeSerial) && new Set(values).size === values.length;
  });
  if (columns.length === 1) return columns[0]!;
  throw refuse(
    rows[0]?.line ?? 1,
    `there are ${width} columns, and it is not clear which has the serial numbers: write "serial" above the right column, or save only that column`,
  );
}

/** Whether a text looks like a serial number, and not like a date, a price or a row number. */
function looksLikeSerial(text: string): boolean {
  const isOther = /^\d{1,4}([-./]\d{1,2}){1,2}([-./]\d{1,4})?$|^\d+[.,]\d+$/.test(text);
  return !isOther && /^(?=.*\d)[A-Za-z0-9][A-Za-z0-9._/+-]{3,63}$/.test(text);
}

const asText = 'format the column as text, enter the serial numbers again, and save once more';

/** The reason why the text cannot be a serial number, or null if it can. */
function whyNot(text: string): string | null {
  const value = JSON.stringify(text);
  if (shortenedNumber.test(text)) return `${value} is what a spreadsheet shows for a long number: ${asText}`;
  if (/^\d{5,}[.,]0+$/.test(text))
    return `${value} is a number that a spreadsheet has reformatted: ${asText}`;
  if (failedFormula.test(text)) return `${value} is a spreadsheet error: put the serial number there`;
  if (text.includes(';'))
    return `${value} contains a ";": give every line the same number of columns, or only one column`;
  if (text.startsWith("'")) return `${value} begins with a spreadsheet's marker for text: remove the '`;
  if (/^[\x20-\x7e]{1,64}$/.test(text) && cleanSerial(text) === null)
    return `${value} is a maker's default text, not a serial number: find the number on the device's label`;
  return /^[\x20-\x7e]{1,64}$/.test(text)
    ? null
    : `a serial number has 1 to 64 printable ASCII characters, not ${value.slice(0, 80)}`;
}

/**
 * Refuses numbers that a spreadsheet has rounded. A spreadsheet keeps only the first 15 digits and replaces
 * all later ones by zeros.
 */
function checkRounded(cells: readonly Cell[], refuse: Refuse): void {
  const long = cells.filter(({ text }) => /^\d{16,}$/.test(text));
  if (long.length < 3 || !long.every(({ text }) => /^\d{15}0+$/.test(text))) return;
  throw refuse(
    long[0]!.line,
    `${long[0]!.text} and all other long numbers have only zeros after the 15th digit, so a spreadsheet has rounded them: ${asText}`,
  );
}
