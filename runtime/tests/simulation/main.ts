/**
 * `npm run simulate`: runs the real datastore in virtual clusters with many faults, one cluster for each
 * seed. With `--workloads`, it runs the controllers and the scheduler instead, and with `--site`, whole
 * agents. With `--mutations`, it puts known bugs into the code, one at a time, and checks that each is found.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { addResult, describeFailure, describeSummary, emptySummary } from './report.ts';
import { runMutations } from './run-mutations.ts';
import type { RunResult } from './run-result.ts';
import type { SeedResult } from './run-seed.ts';
import { runSeeds } from './seed-pool.ts';
import { simulateSite } from './site/simulate-site.ts';
import { simulateWorkloads } from './workloads/simulate-workloads.ts';

const help = `Usage: npm run simulate -- [options]

  --seeds N      number of runs, each with its own seed (default 200);
                 with --mutations, the highest number of runs for each bug
  --seed S       the first seed (default 1); the same seed gives the same run
  --workloads    simulate the controllers and the scheduler instead of the datastore
  --site         simulate whole sites of real agents, and check the promises of docs/promises.md
  --minutes N    with --site: run for this long, from a new seed unless --seed names one
  --trace        with --site: print each history with the agents' logs; uses one job
  --coverage     with --site: print the share of lines reached in each real part
  --steps N      steps in a run before the faults end (default 10000); only for the datastore
  --jobs N       number of parallel runs (default 2)
  --mutations    put known bugs back into the code one by one, and check that each is found
  --only TEXT    with --mutations: only bugs whose name contains TEXT, or whose number is TEXT
  --json         print the result as JSON
  --help         print this text

Exit code: 0 for success, 1 if a rule was broken, 2 for wrong usage.
With --mutations, 1 means that a bug was not found.`;

interface Settings {
  readonly seeds: number;
  readonly seed: number;
  readonly steps: number;
  readonly jobs: number;
  readonly workloads: boolean;
  readonly site: boolean;
  readonly minutes: number;
  readonly trace: boolean;
  readonly coverage: boolean;
  readonly mutations: boolean;
  readonly only: string;
  readonly json: boolean;
}

/** Returns null if the help text was requested. Throws an error that explains wrong usage. */
function readSettings(programArguments: readonly string[]): Settings | null {
  const number = { type: 'string' } as const;
  const flag = { type: 'boolean', default: false } as const;
  const options = { seeds: number, seed: number, steps: number, jobs: number, only: number };
  const ofSite = { site: flag, minutes: number, trace: flag, coverage: flag };
  const { values } = parseArgs({
    args: [...programArguments],
    options: { ...options, ...ofSite, workloads: flag, mutations: flag, json: flag, help: flag },
  });
  if (values.help) return null;
  if (values.workloads && values.steps !== undefined)
    throw new Error('--steps cannot be used with --workloads: these runs have a fixed virtual time');
  const { site, minutes, trace, coverage } = values;
  if (site && (values.workloads || values.steps !== undefined))
    throw new Error('--site cannot be used with --workloads or --steps');
  if ((minutes !== undefined || trace || coverage) && (!site || values.mutations))
    throw new Error('--minutes, --trace and --coverage need --site, and cannot be used with --mutations');
  if (trace && (coverage || values.json)) throw new Error('--trace cannot be used with --coverage or --json');
  const usual = minutes === undefined ? { seeds: 200, seed: 1 } : { seeds: 1e6, seed: randomInt(1, 9e8) };
  return {
    site,
    trace,
    coverage,
    minutes: minutes === undefined ? Infinity : whole('minutes', minutes),
    seeds: whole('seeds', values.seeds ?? `${usual.seeds}`),
    seed: whole('seed', values.seed ?? `${usual.seed}`),
    steps: whole('steps', values.steps ?? '10000'),
    jobs: whole('jobs', values.jobs ?? '2'),
    workloads: values.workloads,
    mutations: values.mutations,
    only: values.only ?? '',
    json: values.json,
  };
}

function whole(name: string, text: string): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || value < 1 || value > 1e9)
    throw new Error(`--${name} takes a whole number from 1 to 1000000000, not "${text}"`);
  return value;
}

async function simulate({ seeds, seed, steps, jobs, json }: Settings): Promise<number> {
  const summary = emptySummary();
  const failures: RunResult[] = [];
  const began = performance.now();
  const seconds = (): number => (performance.now() - began) / 1000;
  let toldAt = began;
  const onResult = (result: SeedResult | RunResult): boolean => {
    addResult(summary, result);
    if (result.failure !== null) {
      failures.push(result);
      if (!json) console.log(`${describeFailure(result, `--steps ${steps}`)}\n`);
    }
    if (!json && performance.now() - toldAt > 10_000) {
      toldAt = performance.now();
      console.log(
        `${summary.seeds} of ${seeds} seeds, ${summary.steps.toLocaleString('en-US')} steps, ${seconds().toFixed(0)} s`,
      );
    }
    return true;
  };
  const all = Array.from({ length: seeds }, (_, index) => seed + index);
  await runSeeds<SeedResult>({ subject: 'datastore', seeds: all, steps, jobs, onResult });
  if (json) console.log(JSON.stringify({ ...summary, realSeconds: seconds(), failures }, null, 2));
  else console.log(describeSummary(summary, seconds()));
  return failures.length === 0 ? 0 : 1;
}

async function main(): Promise<number> {
  let settings: Settings | null;
  try {
    settings = readSettings(process.argv.slice(2));
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${help}`);
    return 2;
  }
  if (settings === null) {
    console.log(help);
    return 0;
  }
  if (settings.mutations) return runMutations(settings);
  if (settings.site) return simulateSite(settings);
  return settings.workloads ? simulateWorkloads(settings) : simulate(settings);
}

process.exitCode = await main();
