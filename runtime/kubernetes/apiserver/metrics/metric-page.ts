/**
 * Pages of metrics that are measured for each request, in Prometheus' text format. They do not use the
 * library of `write-metrics.ts`, because it cannot write timestamps, which metrics-server needs.
 */

import { nextTurn } from '../../../base/host/time.ts';
import type { HttpAnswer } from '../http/exchange.ts';
import type { Metric, Sample } from './metric-types.ts';

/** Called for each request. Import the code inside the function, so that an unused page costs no memory. */
export type MetricPage = () => Promise<readonly Metric[]>;

/** A number is one series without labels. Undefined is no series. */
type Values = number | undefined | readonly Sample[];

/** Other work gets a turn after this many lines. */
const linesPerTurn = 1_000;

export function gauge(name: string, help: string, values: Values): Metric {
  const samples = typeof values === 'number' ? [{ labels: {}, value: values }] : (values ?? []);
  return { name, help, type: 'gauge', read: () => samples };
}

export function counter(name: string, help: string, values: Values): Metric {
  return { ...gauge(name, help, values), type: 'counter' };
}

export async function metricsAnswer(metrics: readonly Metric[]): Promise<HttpAnswer> {
  const headers = { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' };
  return { code: 200, headers, body: await formatMetrics(metrics) };
}

/** Returns the text in pieces. Metrics without series are left out. */
export async function formatMetrics(metrics: readonly Metric[]): Promise<readonly Buffer[]> {
  const pieces: Buffer[] = [];
  const lines: string[] = [];
  for (const { name, help, type, read } of metrics) {
    const samples = await read();
    if (samples.length > 0)
      lines.push(`# HELP ${name} ${help.replace(/[\\\n]/g, escaped)}\n# TYPE ${name} ${type}\n`);
    for (const sample of samples) {
      if (lines.push(lineOf(name, sample)) < linesPerTurn) continue;
      pieces.push(Buffer.from(lines.splice(0).join('')));
      await nextTurn();
    }
  }
  return [...pieces, Buffer.from(lines.join(''))];
}

function lineOf(name: string, { metricName = name, labels, value, timeMilliseconds }: Sample): string {
  const pairs = Object.entries(labels).map(([key, text]) => `${key}="${text.replace(/[\\\n"]/g, escaped)}"`);
  const number = Math.abs(value) === Number.POSITIVE_INFINITY ? `${value > 0 ? '+' : '-'}Inf` : value;
  const time = timeMilliseconds === undefined ? '' : ` ${Math.round(timeMilliseconds)}`;
  return `${metricName}${pairs.length > 0 ? `{${pairs.join(',')}}` : ''} ${number}${time}\n`;
}

function escaped(character: string): string {
  return character === '\n' ? '\\n' : `\\${character}`;
}
