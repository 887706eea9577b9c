/**
 * Counters, gauges and histograms with labels. Counting takes one map lookup and one addition, so that it is
 * cheap enough for every request. `write-metrics.ts` formats the values with a library that is loaded only
 * when metrics are first requested.
 */

export interface Sample {
  /**
   * The name of one series of a histogram, with the suffix `_bucket`, `_sum` or `_count`. Default: the name
   * of the measure.
   */
  readonly metricName?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
  /** When the value was measured. Only `metric-page.ts` writes it. */
  readonly timeMilliseconds?: number;
}

/** A metric as in Prometheus. Names and units are those of kube-apiserver if the meaning is the same. */
export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly read: () => readonly Sample[] | Promise<readonly Sample[]>;
}

/** One number or one distribution, for one combination of label values. */
export interface Cell {
  readonly add: (by?: number) => void;
  /** Adds a value to a histogram, or sets a gauge. */
  readonly observe: (value: number) => void;
}

export interface Family extends Metric {
  /** Returns the cell for these label values, which must be in the order of `labels`. */
  readonly of: (...values: readonly string[]) => Cell;
}

export interface FamilyOptions {
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
}

/**
 * The maximum number of combinations of label values. All further combinations share one cell. The limit is
 * needed because clients can create new combinations.
 */
const maxCells = 5_000;
const beyond = 'other';

export function openCounter(options: FamilyOptions): Family {
  return openFamily(options, 'counter', numberCell);
}

export function openGauge(options: FamilyOptions): Family {
  return openFamily(options, 'gauge', numberCell);
}

/** @param bounds the upper limits of the buckets, in ascending order */
export function openHistogram(options: FamilyOptions, bounds: readonly number[]): Family {
  return openFamily(options, 'histogram', () => distributionCell(options.name, bounds));
}

interface ReadableCell extends Cell {
  readonly read: (labels: Sample['labels']) => readonly Sample[];
}

function openFamily(
  { name, help, labels }: FamilyOptions,
  type: Metric['type'],
  makeCell: () => ReadableCell,
): Family {
  const cells = new Map<string, { readonly labels: Sample['labels']; readonly cell: ReadableCell }>();
  const make = (key: string, values: readonly string[]): Cell => {
    const named = Object.fromEntries(labels.map((label, index) => [label, values[index] ?? '']));
    const cell = makeCell();
    cells.set(key, { labels: named, cell });
    return cell;
  };
  const others = labels.map(() => beyond);
  const of = (...values: readonly string[]): Cell => {
    const key = values.join('\n');
    const known = cells.get(key);
    if (known !== undefined) return known.cell;
    if (cells.size < maxCells) return make(key, values);
    return cells.get(others.join('\n'))?.cell ?? make(others.join('\n'), others);
  };
  const read = (): readonly Sample[] => [...cells.values()].flatMap(({ labels, cell }) => cell.read(labels));
  return { name, help, type, of, read };
}

function numberCell(): ReadableCell {
  let value = 0;
  return {
    add: (by = 1) => {
      value += by;
    },
    observe: (now) => {
      value = now;
    },
    read: (labels) => [{ labels, value }],
  };
}

function distributionCell(name: string, bounds: readonly number[]): ReadableCell {
  const counts = new Float64Array(bounds.length + 1);
  let sum = 0;
  const observe = (value: number): void => {
    let index = 0;
    while (index < bounds.length && value > (bounds[index] as number)) index += 1;
    counts[index] = (counts[index] as number) + 1;
    sum += value;
  };
  return {
    observe,
    add: (by = 1) => observe(by),
    read: (labels) => histogramSamples(name, labels, { bounds, counts, sum }),
  };
}

interface Distribution {
  readonly bounds: readonly number[];
  /** The number of values in each bucket alone, and then above the last bound. */
  readonly counts: ArrayLike<number>;
  readonly sum: number;
}

export function histogramSamples(
  name: string,
  labels: Sample['labels'],
  { bounds, counts, sum }: Distribution,
): readonly Sample[] {
  let total = 0;
  const buckets = [...bounds.map(String), '+Inf'].map((le, index): Sample => {
    total += counts[index] as number;
    return { metricName: `${name}_bucket`, labels: { ...labels, le }, value: total };
  });
  return [
    ...buckets,
    { metricName: `${name}_sum`, labels, value: sum },
    { metricName: `${name}_count`, labels, value: total },
  ];
}
