/** Writes the results of `compare.ts` as a table. Pure. */

export interface Figures {
  readonly figure: number;
  /** The processor time of all servers for one request. */
  readonly processorMilliseconds?: number;
  /** The thread switches of all servers for one request. */
  readonly switches?: number;
}

export interface ComparedRow {
  readonly name: string;
  readonly unit: 'a second' | 'ms' | 'MB' | 'MB a day' | '% of a core';
  readonly ours: Figures;
  readonly theirs: Figures;
}

const heads = ['', 'this', 'other', '', 'factor', 'CPU ms a request', 'switches a request'];

export function formatComparison(rows: readonly ComparedRow[]): string {
  const lines = [heads, ...rows.map(cellsOf)];
  const widths = heads.map((_, column) => Math.max(...lines.map((cells) => cells[column]?.length ?? 0)));
  const pad = (cell: string, column: number): string =>
    column === 0 || column === 3 ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0);
  const table = lines.map((cells) => cells.map(pad).join('  ').trimEnd());
  return [...table, '', 'A factor above 1 means that this checkout is better.'].join('\n');
}

function cellsOf({ name, unit, ours, theirs }: ComparedRow): readonly string[] {
  const factor = unit === 'a second' ? ours.figure / theirs.figure : theirs.figure / ours.figure;
  const figure = (side: Figures): string =>
    side.figure.toFixed(unit === 'ms' || unit === '% of a core' ? 1 : 0);
  const both = (field: keyof Figures, digits: number): string =>
    [ours[field], theirs[field]].flatMap((value) => value?.toFixed(digits) ?? []).join(' / ');
  const use = [both('processorMilliseconds', 2), both('switches', 1)];
  return [
    name,
    figure(ours),
    figure(theirs),
    unit,
    Number.isFinite(factor) ? factor.toFixed(2) : '-',
    ...use,
  ];
}
