/** `npm run simulate -- --workloads`: runs many seeds, and reports them. */
import { combineHashes, count, describeFailure, formatRows } from '../report.ts';
import type { RunResult } from '../run-result.ts';
import { runSeeds } from '../seed-pool.ts';
import type { WorkloadsResult } from './run-workloads.ts';

export interface WorkloadsSettings {
  readonly seeds: number;
  readonly seed: number;
  readonly jobs: number;
  readonly json: boolean;
}

const reportMilliseconds = 10_000;

/** @returns the exit code */
export async function simulateWorkloads({ seeds, seed, jobs, json }: WorkloadsSettings): Promise<number> {
  const sums = { seeds: 0, steps: 0, virtualMilliseconds: 0, applications: 0, evictions: 0, writes: 0 };
  const faults: Record<string, number> = {};
  const failures: RunResult[] = [];
  let traceHash = '00000000';
  const beganMilliseconds = performance.now();
  const seconds = (): number => (performance.now() - beganMilliseconds) / 1000;
  let toldMilliseconds = beganMilliseconds;
  const onResult = (result: WorkloadsResult | RunResult): boolean => {
    sums.seeds += 1;
    sums.steps += result.steps;
    sums.virtualMilliseconds += result.virtualMilliseconds;
    if ('writes' in result) {
      sums.applications += result.applications;
      sums.evictions += result.evictions;
      sums.writes += result.writes;
    }
    traceHash = combineHashes(traceHash, result.traceHash);
    for (const [name, number] of Object.entries(result.faults)) faults[name] = (faults[name] ?? 0) + number;
    if (result.failure !== null) {
      failures.push(result);
      if (!json) console.log(`${describeFailure(result, '--workloads')}\n`);
    }
    if (!json && performance.now() - toldMilliseconds > reportMilliseconds) {
      toldMilliseconds = performance.now();
      console.log(`${sums.seeds} of ${seeds} seeds, ${seconds().toFixed(0)} s`);
    }
    return true;
  };
  const all = Array.from({ length: seeds }, (_, index) => seed + index);
  await runSeeds<WorkloadsResult>({ subject: 'workloads', seeds: all, steps: 0, jobs, onResult });
  if (json)
    console.log(JSON.stringify({ ...sums, traceHash, faults, realSeconds: seconds(), failures }, null, 2));
  else
    console.log(
      formatRows([
        ['seeds', `${count(sums.seeds)}, failed: ${count(failures.length)}`],
        ['steps', `${count(sums.steps)} in ${seconds().toFixed(0)} s`],
        ['virtual time', `${(sums.virtualMilliseconds / 3_600_000).toFixed(1)} h in all runs together`],
        ['applications', count(sums.applications)],
        ['evictions', count(sums.evictions)],
        ['writes', count(sums.writes)],
        ['trace hash', traceHash],
        ...Object.entries(faults).map(([name, number]) => [`fault: ${name}`, count(number)] as const),
      ]),
    );
  return failures.length === 0 ? 0 : 1;
}
