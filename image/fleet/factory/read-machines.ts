/**
 * Reads the settings of each device from a table that a spreadsheet has saved (CSV). A row of headings names
 * the columns. A wrong setting would be noticed only on site, so any mistake causes an error with the line
 * number. Pure.
 */
import { nearestWord } from '../../../runtime/config/did-you-mean.ts';
import { dnsLabelSchema } from '../../../runtime/config/schema.ts';
import { BuildError } from '../../base/build-error.ts';
import {
  findValueFault,
  type MachineValueName,
  type MachineValues,
  type ValueFault,
} from '../../media/flash/machine-values.ts';
import { type CsvRow, failedFormula, parseCsv, shortenedNumber } from './csv.ts';
import { isSerialHeading, readSerials, rowsBeforeHeading } from './read-serials.ts';

export interface ListedMachine {
  readonly values: MachineValues;
  readonly serial: string | null;
}

/** Headings of the columns, in lower case and without spaces and punctuation. */
const headings: Readonly<Record<MachineValueName, readonly string[]>> = {
  name: ['name', 'hostname', 'host', 'devicename', 'machinename'],
  address: ['address', 'addresses', 'ip', 'ipaddress'],
  gateway: ['gateway', 'defaultgateway', 'router'],
  dns: ['dns', 'dnsserver', 'dnsservers', 'nameserver', 'nameservers'],
  ntp: ['ntp', 'ntpserver', 'ntpservers', 'timeserver', 'timeservers'],
  wifi: ['wifi', 'wifinetwork', 'ssid'],
  wifiPassword: ['wifipassword', 'wifikey'],
  wifiCountry: ['wificountry'],
  proxy: ['proxy', 'httpproxy'],
  proxyBypass: ['proxybypass', 'noproxy'],
  witness: ['witness'],
};
const valueNames = Object.keys(headings) as readonly MachineValueName[];
/** Shorter headings get no "did you mean", because they are similar to too many other words. */
const minSimilar = 5;

type Refuse = (line: number, why: string) => BuildError;

/** @param file the file's name, for messages. @throws BuildError `factory`. */
export function readMachines(text: string, file: string): readonly ListedMachine[] {
  const refuse: Refuse = (line, why) => new BuildError('factory', `${file}, line ${line}: ${why}`);
  const { rows, unclosedQuote } = parseCsv(text);
  if (unclosedQuote !== null) throw refuse(unclosedQuote, 'a quotation mark (") is not closed');
  const [heading, ...devices] = withoutTitles(rows);
  if (heading === undefined || devices.length === 0)
    throw new BuildError(
      'factory',
      `${file} lists no device: write one row for each, below a row with headings.`,
    );
  const columns = heading.cells.map((cell) => columnOf(cell, heading.line, refuse));
  if (!columns.some((column) => column !== null))
    throw refuse(
      heading.line,
      `this row must name the columns, such as ${valueNames.slice(0, 4).join(', ')}`,
    );
  const serials = columns.includes('serial') ? readSerials(text, file) : null;
  const seen = new Map<string, number>();
  return devices.map(({ line, cells }, index) => {
    const values = valuesIn(columns, cells);
    checkValues(values, line, refuse);
    for (const value of [values.name, values.address]) {
      const before = value === undefined ? undefined : seen.get(value);
      if (before !== undefined) throw refuse(line, `${value} is already in line ${before}`);
      if (value !== undefined) seen.set(value, line);
    }
    return { values, serial: serials?.[index] ?? null };
  });
}

type Column = MachineValueName | 'serial' | null;

/** Returns the rows from the headings on. The headings are the row that names the most columns. */
function withoutTitles(rows: readonly CsvRow[]): readonly CsvRow[] {
  const counts = rows.slice(0, rowsBeforeHeading).map(({ cells }) => cells.filter(isHeading).length);
  return rows.slice(counts.indexOf(Math.max(...counts)));
}

/** Digits count, so that a device called "host-1" is no heading. */
function isHeading(cell: string): boolean {
  return isSerialHeading(cell) || (!/\d/.test(cell) && Object.values(headings).flat().includes(wordOf(cell)));
}

function wordOf(cell: string): string {
  return cell.toLowerCase().replaceAll(/[^a-z]/g, '');
}

export function valueNameOf(heading: string): MachineValueName | null {
  return valueNames.find((name) => headings[name].includes(wordOf(heading))) ?? null;
}

/** Returns null for a column that is not a setting, such as the location of the device. */
function columnOf(cell: string, line: number, refuse: Refuse): Column {
  if (isSerialHeading(cell)) return 'serial';
  const word = wordOf(cell);
  const found = valueNameOf(cell);
  if (found !== null) return found;
  const long = Object.values(headings)
    .flat()
    .filter(({ length }) => length >= minSimilar);
  const nearest = word.length < minSimilar ? undefined : nearestWord(word, long);
  if (nearest !== undefined)
    throw refuse(line, `there is no column ${JSON.stringify(cell)}; did you mean "${nearest}"?`);
  return null;
}

/**
 * Returns the settings in a row. Leaves out empty cells, so that the machine keeps the settings of the image.
 */
function valuesIn(columns: readonly Column[], cells: readonly string[]): MachineValues {
  const entries = columns.flatMap((column, index) => {
    const cell = cells[index] ?? '';
    return column === null || column === 'serial' || cell === '' ? [] : [[column, cell] as const];
  });
  return Object.fromEntries(entries);
}

function checkValues(values: MachineValues, line: number, refuse: Refuse): void {
  const fault = findCellFault(values);
  if (fault !== null) throw refuse(line, describeFault(fault));
  const { error } = dnsLabelSchema.optional().safeParse(values.name);
  if (error !== undefined) throw refuse(line, `name: ${error.issues[0]?.message}`);
}

/** Many routers have a password of 20 digits. A shortened one would leave the device offline. */
export function findCellFault(values: MachineValues): ValueFault | null {
  const name = (['wifi', 'wifiPassword'] as const).find((one) =>
    [shortenedNumber, failedFormula].some((pattern) => pattern.test(values[one] ?? '')),
  );
  const message =
    'was changed by a spreadsheet: format the column as text, enter it again, and save once more';
  return name === undefined ? findValueFault(values) : { name, message };
}

export function describeFault({ name, message }: ValueFault): string {
  return `${name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)}: ${message}`;
}
