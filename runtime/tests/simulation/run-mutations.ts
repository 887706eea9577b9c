/**
 * `npm run simulate -- --mutations`: puts each known bug into the code, one at a time, and reports whether
 * the simulation or a test finds it.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { impossibleFaults, type Mutation, mutations as ofDatastore } from './mutations.ts';
import type { RunResult } from './run-result.ts';
import { runSeeds } from './seed-pool.ts';
import { mutations as ofSite } from './site/mutations.ts';
import { mutations as ofWorkloads } from './workloads/mutations.ts';

export interface MutationSettings {
  readonly seed: number;
  /** Maximum number of seeds for each mutation. */
  readonly seeds: number;
  readonly steps: number;
  readonly jobs: number;
  /** Whether the bugs are in the controllers and the scheduler, not in the datastore. */
  readonly workloads: boolean;
  /** Whether the bugs are those of the simulated site. */
  readonly site: boolean;
  readonly only: string;
  readonly json: boolean;
}

interface Outcome {
  readonly fault: number;
  readonly name: string;
  readonly foundBy: string;
  readonly seed: number | null;
  readonly steps: number;
  readonly seconds: number;
  readonly found: boolean;
}

const checkout = path.resolve(import.meta.dirname, '../../..');
const hook = path.join(import.meta.dirname, 'mutation-hook.ts');
const maxTestMilliseconds = 120_000;

export async function runMutations(settings: MutationSettings): Promise<number> {
  const { only, json } = settings;
  const subject = subjectOf(settings);
  const impossible = subject === 'datastore' ? impossibleFaults : [];
  const chosen = { datastore: ofDatastore, workloads: ofWorkloads, site: ofSite }[subject].filter(
    ({ fault, name }) => only === '' || `${fault}` === only || name.includes(only),
  );
  const stale = chosen.flatMap(findStalePatches);
  if (stale.length > 0 || chosen.length === 0) {
    console.error(
      stale.length > 0 ? stale.join('\n') : `no mutation has the number "${only}" or a name that contains it`,
    );
    return stale.length > 0 ? 1 : 2;
  }
  if (!json) console.log(row('fault', 'mutation', 'found by', 'seed', 'steps', 'seconds'));
  const outcomes: Outcome[] = [];
  for (const mutation of chosen) {
    const outcome = await tryMutation(mutation, settings);
    outcomes.push(outcome);
    if (!json) console.log(describe(outcome));
  }
  if (only === '' && !json)
    for (const { fault, name, reason } of impossible)
      console.log(row(`${fault}`, name, `not possible in this design: ${reason}`));
  const missed = outcomes.filter(({ found }) => !found);
  if (json) console.log(JSON.stringify({ outcomes, impossible }, null, 2));
  else console.log(`\n${outcomes.length - missed.length} of ${outcomes.length} mutations found`);
  return missed.length === 0 ? 0 : 1;
}

function subjectOf({ site, workloads }: MutationSettings) {
  if (site) return 'site';
  return workloads ? 'workloads' : 'datastore';
}

/** Describes the patches whose text does not occur exactly once in the source file. */
function findStalePatches({ name, patches }: Mutation): string[] {
  return patches.flatMap(({ file, find }) => {
    const count = readFileSync(path.join(checkout, file), 'utf8').split(find).length - 1;
    if (count === 1) return [];
    return [
      `the text of the mutation "${name}" must occur once in ${file}, but occurs ${count} times: change mutations.ts`,
    ];
  });
}

async function tryMutation(mutation: Mutation, settings: MutationSettings): Promise<Outcome> {
  const { fault, name } = mutation;
  const began = performance.now();
  const found = await find(mutation, settings);
  return { fault, name, ...found, seconds: (performance.now() - began) / 1000 };
}

async function find(mutation: Mutation, settings: MutationSettings): Promise<Finding> {
  const simulated = mutation.simulation ? await trySimulation(mutation, settings) : null;
  if (mutation.test === null || simulated?.found) return simulated ?? notFound(0);
  return { ...(await tryTest(mutation, mutation.test)), steps: simulated?.steps ?? 0 };
}

type Finding = Omit<Outcome, 'fault' | 'name' | 'seconds'>;

async function trySimulation(mutation: Mutation, settings: MutationSettings): Promise<Finding> {
  const common = { subject: subjectOf(settings), steps: settings.steps, jobs: settings.jobs } as const;
  const seeds: number[] = [];
  for (let { seed } = settings; seeds.length < settings.seeds; seed += 1)
    if (mutation.suits?.(seed) ?? true) seeds.push(seed);
  let total = 0;
  let failed: RunResult | null = null;
  await runSeeds<RunResult>({
    ...common,
    seeds,
    nodeArguments: ['--import', hook],
    environment: { TRIVET_MUTATION: JSON.stringify(mutation.patches) },
    onResult: (result) => {
      total += result.steps;
      if (result.failure !== null) failed ??= result;
      return failed === null;
    },
  });
  const first = failed as RunResult | null;
  if (first === null) return notFound(total);
  // A site has rare faults of its own, which must not pass for the mutation.
  if (settings.site && (await failsUnchanged(first.seed)))
    return {
      ...notFound(total),
      foundBy: 'NOT FOUND: this seed also fails without the mutation',
      seed: first.seed,
    };
  return { found: true, foundBy: `simulation: ${first.failure?.rule}`, seed: first.seed, steps: total };
}

function failsUnchanged(seed: number): Promise<boolean> {
  return new Promise((resolve) => {
    const onResult = ({ failure }: RunResult): boolean => {
      resolve(failure !== null);
      return false;
    };
    void runSeeds({ subject: 'site', seeds: [seed], steps: 0, jobs: 1, onResult });
  });
}

function notFound(steps: number): Finding {
  return { found: false, foundBy: 'NOT FOUND', seed: null, steps };
}

/** Runs a test with the mutation. The mutation is found if the test fails. */
function tryTest(mutation: Mutation, file: string): Promise<Finding> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, ['--import', hook, path.join(checkout, file)], {
      env: { ...process.env, TRIVET_MUTATION: JSON.stringify(mutation.patches) },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    let output = '';
    child.stdout.on('data', (text: Buffer) => {
      output += text;
    });
    const timer = setTimeout(() => child.kill('SIGKILL'), maxTestMilliseconds);
    child.on('close', (code) => {
      clearTimeout(timer);
      const name = /^not ok \d+ - (.*?)(?: # time.*)?$/m.exec(output)?.[1];
      const found = code !== 0;
      const foundBy = found
        ? `${file}: ${name ?? 'the test crashed or did not end'}`
        : `NOT FOUND by ${file}`;
      resolve({ found, foundBy, seed: null, steps: 0 });
    });
  });
}

function describe({ fault, name, foundBy, seed, steps, seconds }: Outcome): string {
  const number = fault === 0 ? '+' : `${fault}`;
  return row(
    number,
    name,
    foundBy,
    seed === null ? '-' : `${seed}`,
    steps === 0 ? '-' : `${steps}`,
    seconds.toFixed(1),
  );
}

function row(fault: string, name: string, foundBy: string, seed = '-', steps = '-', seconds = '-'): string {
  return `${fault.padStart(5)}  ${name.padEnd(84)}  ${seed.padStart(5)}  ${steps.padStart(8)}  ${seconds.padStart(7)}  ${foundBy}`;
}
