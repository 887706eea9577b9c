/** `npm run simulate -- --site`: runs histories of whole sites, and prints their failures and sums. */
import { combineHashes, count, describeFailure, formatRows } from '../report.ts';
import type { RunResult } from '../run-result.ts';
import { runSeeds } from '../seed-pool.ts';
import { bundleSite, loadBundle } from './bundle.ts';
import { type Coverage, describeCoverage } from './coverage.ts';

export interface SiteSettings {
  readonly seed: number;
  readonly seeds: number;
  /** No history begins after this time. */
  readonly minutes: number;
  readonly jobs: number;
  readonly json: boolean;
  readonly trace: boolean;
  readonly coverage: boolean;
}

type Rows = readonly (readonly [string, string])[];

const reportSeconds = 60;

export async function simulateSite(settings: SiteSettings): Promise<number> {
  const { seed, minutes, jobs, json, trace, coverage } = settings;
  const seeds = Array.from({ length: settings.seeds }, (_, index) => seed + index);
  const tell = json ? () => {} : console.log;
  const results: RunResult[] = [];
  const began = performance.now();
  const seconds = (): number => (performance.now() - began) / 1000;
  let toldSeconds = 0;
  const onResult = (result: RunResult): boolean => {
    results.push(result);
    if (result.failure !== null) tell(`${describeFailure(result, '--site --trace', 'the history')}\n`);
    if (seconds() - toldSeconds > reportSeconds) {
      toldSeconds = seconds();
      tell(`${results.length} histories from seed ${seed}, ${toldSeconds.toFixed(0)} s`);
    }
    return seconds() < minutes * 60;
  };
  const coverages: Coverage[] = [];
  const onCoverage = coverage ? (one: Coverage) => void coverages.push(one) : undefined;
  if (trace) await runWithLogs(seeds, onResult);
  else await runSeeds({ subject: 'site', seeds, steps: 0, jobs, onResult, onCoverage });
  const lines = describeCoverage(coverages);
  if (json)
    console.log(JSON.stringify({ results, realSeconds: seconds(), ...Object.fromEntries(lines) }, null, 2));
  tell(formatRows([...summarize(results, seconds()), ...lines]));
  return results.some(({ failure }) => failure !== null) ? 1 : 0;
}

async function runWithLogs(
  seeds: readonly number[],
  onResult: (result: RunResult) => boolean,
): Promise<void> {
  const { runHistory } = loadBundle(await bundleSite([]));
  for (const seed of seeds) if (!onResult(await runHistory(seed, console.log))) break;
}

function summarize(results: readonly RunResult[], seconds: number): Rows {
  const sum = (of: (result: RunResult) => number): string =>
    count(results.reduce((all, one) => all + of(one), 0));
  const kinds = [...new Set(results.flatMap(({ faults }) => Object.keys(faults)))].sort();
  return [
    ['histories', `${count(results.length)}, failed: ${sum(({ failure }) => Number(failure !== null))}`],
    [
      'time',
      `${seconds.toFixed(0)} s, or ${count(Math.round((3600 * results.length) / seconds))} histories an hour`,
    ],
    ['steps', sum(({ steps }) => steps)],
    ['trace hash', results.map(({ traceHash }) => traceHash).reduce(combineHashes, '0')],
    ...kinds.map((kind) => [`fault: ${kind}`, sum(({ faults }) => faults[kind] ?? 0)] as const),
  ];
}
