/** Reads new sites from a table (CSV). Messages quote no cell, because a column may hold secrets. Pure. */

import {
  isLabel,
  type Labels,
  labelRule,
  parseLabels,
} from '../../../runtime/components/fleet/declaration.ts';
import { dnsLabelSchema } from '../../../runtime/config/schema.ts';
import { BuildError } from '../../base/build-error.ts';
import { type MachineValues, readYesOrNo } from '../../media/flash/machine-values.ts';
import { failedFormula, parseCsv } from '../factory/csv.ts';
import { maxLabels } from './fleet-directory.ts';
import { networkColumnOf, readNetworkCells } from './site-network-columns.ts';

export interface NewSite {
  readonly name: string;
  readonly labels: Labels;
  readonly values?: Readonly<Record<string, string>>;
  /** Null if the site gets a random one. */
  readonly credential: { readonly id: string; readonly secret: string } | null;
  /** Null if the table does not say. */
  readonly machines: number | null;
  /** Whether the last of these machines is a witness. */
  readonly hasWitness?: boolean;
  /** The cells about the network. */
  readonly network?: MachineValues;
}

export interface SiteTable {
  readonly sites: readonly NewSite[];
  /** The keys that have columns. `labels` is null if one column lists all labels. */
  readonly columns: { readonly labels: readonly string[] | null; readonly values: readonly string[] };
  /** The headings of the other columns. */
  readonly ignored: readonly string[];
}

/** The headings of each column, in lower case and without spaces and punctuation. */
const headings = {
  name: ['site', 'name', 'sitename', 'cluster'],
  machines: ['machines', 'devices', 'nodes', 'count'],
  witness: ['witness'],
  labels: ['labels'],
  id: ['accesskey', 'accesskeyid', 'awsaccesskeyid', 'user'],
  secret: ['secretkey', 'secretaccesskey', 'awssecretaccesskey', 'password'],
};
type Column = keyof typeof headings;
type SiteTexts = Readonly<Record<Exclude<Column, 'labels' | 'witness'>, string>> & {
  readonly labels: readonly string[];
};

const maxSites = 10_000;

/** @param readsNetwork otherwise, the columns about the network count as ignored. @throws BuildError */
export function readSites(text: string, file: string, readsNetwork = true): SiteTable {
  const at = (line: number) => (why: string) => new BuildError('factory', `${file}, line ${line}: ${why}.`);
  const { rows, unclosedQuote } = parseCsv(text);
  if (unclosedQuote !== null) throw at(unclosedQuote)('a quotation mark (") is not closed');
  const first = rows.findIndex(({ cells }) => cells.map(columnOf).includes('name'));
  const [heading, listed] = [rows[first], rows.slice(first + 1)];
  if (heading === undefined || listed.length === 0 || listed.length > maxSites)
    throw new BuildError(
      'factory',
      `${file} must have a column with the heading "site", and 1 to ${maxSites} rows below it.`,
    );
  const columns = heading.cells.map(columnOf);
  const labelKeys = heading.cells.map((cell) => keyIn(cell, /^label[\s:]+(.+)/i));
  const valueKeys = heading.cells.map((cell) =>
    keyIn(cell, /^value[\s:]+([\p{L}\p{N}_-]+(\.[\p{L}\p{N}_-]+)*)$/iu),
  );
  const networkColumns = heading.cells.map((cell) => (readsNetwork ? networkColumnOf(cell) : null));
  const twice = heading.cells.find((_, index) =>
    [columns, valueKeys, networkColumns].some(
      (all: readonly unknown[]) => all[index] && all.indexOf(all[index]) !== index,
    ),
  );
  if (twice)
    throw at(heading.line)(`the column "${twice}" means the same as an earlier one: rename one of them`);
  const lines = new Map<string, number>();
  const sites = listed.map(({ line, cells, exact }) => {
    if (cells.slice(columns.length).some(Boolean))
      throw at(line)('the row has more cells than headings: put lists in quotation marks');
    const cell = (column: Column) => cells[columns.indexOf(column)] ?? '';
    for (const [index, text] of cells.entries()) {
      const column = `the column "${heading.cells[index]}"`;
      if (labelKeys[index] && text && !isLabel(`${labelKeys[index]}=${text}`.normalize()))
        throw at(line)(`${column}: a label’s key and value have ${labelRule}`);
      if (valueKeys[index] && failedFormula.test(text))
        throw at(line)(`${column} has a failed formula: correct it`);
    }
    const labels = [
      cell('labels'),
      ...labelKeys.flatMap((key, index) => (key && cells[index] ? `${key}=${cells[index]}` : [])),
    ];
    const site = checkSite(
      { name: cell('name'), machines: cell('machines'), id: cell('id'), secret: cell('secret'), labels },
      at(line),
    );
    for (const [what, value] of [
      ['name', site.name],
      ['access key', site.credential?.id],
    ]) {
      const before = lines.get(`${what} ${value}`);
      if (value && before) throw at(line)(`line ${before} has the same ${what}, but each site needs its own`);
      lines.set(`${what} ${value}`, line);
    }
    const values = valueKeys.flatMap((key, index) => (key && exact[index] ? [[key, exact[index]]] : []));
    const hasWitness = readYesOrNo(cell('witness'));
    if (hasWitness === null) throw at(line)('witness must be yes, no or empty');
    const network = readNetworkCells(networkColumns, { line, cells, exact }, at(line));
    return {
      ...site,
      ...(Object.keys(network).length > 0 && { network }),
      ...(hasWitness && { hasWitness }),
      ...(values.length > 0 && { values: Object.fromEntries(values) }),
    };
  });
  return {
    sites,
    columns: {
      labels: columns.includes('labels') ? null : labelKeys.flatMap((key) => key ?? []),
      values: valueKeys.flatMap((key) => key ?? []),
    },
    ignored: heading.cells.filter(
      (cell, index) =>
        cell && !columns[index] && !labelKeys[index] && !valueKeys[index] && !networkColumns[index],
    ),
  };
}

export function checkSite(texts: SiteTexts, refuse: (why: string) => BuildError): NewSite {
  const { name, machines, id, secret } = texts;
  const issue = dnsLabelSchema.safeParse(name).error?.issues[0];
  if (issue) throw refuse(`the site’s name ${issue.message}`);
  if (!/^([1-9]\d{0,2}([.,]00?)?)?$/.test(machines))
    throw refuse('the number of machines must be a whole number from 1 to 999');
  if (id + secret !== '' && ![id, secret].every((part) => /^[ -~]{1,256}$/.test(part)))
    throw refuse('a credential needs an access key and a secret key, each of up to 256 ASCII characters');
  const pairs = texts.labels
    .flatMap((list) => list.normalize().split(/[,;\n]/))
    .flatMap(
      (pair) =>
        pair
          .split('=')
          .map((part) => part.trim())
          .join('=') || [],
    );
  if (!pairs.every(isLabel))
    throw refuse(`labels must be KEY=VALUE, separated by commas. Keys and values have ${labelRule}`);
  const labels = parseLabels(pairs);
  if (Object.keys(labels).length < pairs.length || pairs.length > maxLabels)
    throw refuse(`a site can have ${maxLabels} labels, each with another key`);
  return {
    name,
    labels,
    machines: Number.parseInt(machines, 10) || null,
    credential: id === '' ? null : { id, secret },
  };
}

/** A heading that is all in capitals says nothing about the case of its key. */
function keyIn(heading: string, pattern: RegExp): string | undefined {
  return pattern.exec((heading === heading.toUpperCase() ? heading.toLowerCase() : heading).normalize())?.[1];
}

function columnOf(cell: string): Column | undefined {
  const word = cell.toLowerCase().replace(/[^a-z0-9]/g, '');
  return (Object.keys(headings) as Column[]).find((column) => headings[column].includes(word));
}
