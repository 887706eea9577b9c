/** Builds metrics that have one series for each row of a table. */
import { counter, gauge } from '../../apiserver/metrics/metric-page.ts';
import type { Metric, Sample } from '../../apiserver/metrics/metric-types.ts';

/**
 * Returns a function that defines one metric. A name that ends with `_total` is a counter. Rows whose value
 * is undefined get no series.
 */
export function seriesOf<Row extends Omit<Sample, 'value'>>(prefix: string, rows: readonly Row[]) {
  return (name: string, help: string, read: (row: Row) => number | undefined): Metric => {
    const samples = rows.flatMap((row) => {
      const { labels, timeMilliseconds } = row;
      const value = read(row);
      return value === undefined ? [] : { labels, value, ...(timeMilliseconds && { timeMilliseconds }) };
    });
    return (name.endsWith('_total') ? counter : gauge)(`${prefix}_${name}`, help, samples);
  };
}

/** A metric whose facts are in its labels. */
export function info(name: string, help: string, labels: Sample['labels']): Metric {
  return gauge(name, help, [{ labels, value: 1 }]);
}

/** One series for each state, of which the current one is 1. */
export function stateSamples(
  label: string,
  states: readonly string[],
  current: string,
  labels = {},
): readonly Sample[] {
  return states.map((state) => ({ labels: { ...labels, [label]: state }, value: Number(state === current) }));
}
