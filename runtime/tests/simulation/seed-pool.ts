/**
 * Runs the simulation once with each seed, in a limited number of child processes. Reports each result as
 * soon as it is available.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { limitRun } from './run-limit.ts';
import type { RunFailure, RunResult } from './run-result.ts';
import type { SeedOrder } from './seed-process.ts';
import type { Coverage } from './site/coverage.ts';

/** A run whose process ended without sending a result. */
export type FailedRun = RunResult & { readonly failure: RunFailure };

export interface PoolOptions<Result extends RunResult> extends Pick<SeedOrder, 'steps' | 'subject'> {
  readonly seeds: readonly number[];
  readonly jobs: number;
  /** Arguments for Node.js itself. `run-mutations.ts` uses them to put a fault into the tested code. */
  readonly nodeArguments?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Called with each result. If it returns false, no further seeds are started. */
  readonly onResult: (result: Result | FailedRun) => boolean;
  /** Only for the site: called with the coverage of each process. */
  readonly onCoverage?: ((coverage: Coverage) => void) | undefined;
}

/**
 * A run that takes longer than this is ended and counts as failed, because it probably has an endless loop.
 * Time in which the run waits for a processor does not count.
 */
const maxRunMilliseconds = 120_000;
/** Node.js keeps the listeners of some signals, and with them about 15 MB of each simulated site. */
const maxSitesPerProcess = 80;
const program = path.join(import.meta.dirname, 'seed-process.ts');

/** Resolves when all runs have ended: one for each seed, or fewer if `onResult` has returned false. */
export async function runSeeds<Result extends RunResult>(options: PoolOptions<Result>): Promise<void> {
  const seeds = [...options.seeds];
  const { steps, subject, onCoverage } = options;
  let stopped = false;
  const retire = async (worker: Worker<Result>): Promise<void> => {
    if (!worker.ended) onCoverage?.(await worker.readCoverage());
    worker.end();
  };
  const work = async (): Promise<void> => {
    let worker: Worker<Result> | null = null;
    for (let seed = seeds.shift(); seed !== undefined && !stopped; seed = seeds.shift()) {
      worker ??= new Worker(options);
      const result = await worker.run({ seed, steps, subject, hasCoverage: onCoverage !== undefined });
      if (!options.onResult(result)) stopped = true;
      if (subject === 'site' && worker.runs === maxSitesPerProcess) await retire(worker);
      if (worker.ended) worker = null;
    }
    if (worker !== null) await retire(worker);
  };
  await Promise.all(Array.from({ length: Math.min(options.jobs, seeds.length) }, work));
}

class Worker<Result extends RunResult> {
  ended = false;
  runs = 0;
  readonly #child: ChildProcess;

  constructor({ nodeArguments = [], environment = {} }: PoolOptions<Result>) {
    this.#child = fork(program, {
      execArgv: [...nodeArguments],
      env: { ...process.env, ...environment },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
  }

  run(order: SeedOrder): Promise<Result | FailedRun> {
    this.runs += 1;
    return new Promise((resolve) => {
      let errors = '';
      const onErrors = (text: Buffer): void => {
        errors = (errors + text).slice(-4_000);
      };
      const finish = (result: Result | FailedRun): void => {
        cancelLimit();
        this.#child.removeAllListeners();
        this.#child.stderr?.removeAllListeners();
        resolve(result);
      };
      /** @param rule the name of the rule that the run has broken, for example "no crash" */
      const broken = (rule: string, message: string): void => {
        this.end();
        finish(failedResult(order, rule, message));
      };
      const cancelLimit = limitRun(this.#child.pid, maxRunMilliseconds, () =>
        broken('no standstill', `the run did not end within ${maxRunMilliseconds / 1000} s`),
      );
      this.#child.stderr?.on('data', onErrors);
      this.#child.once('message', (result) => finish(result as Result));
      this.#child.once('error', (error) => broken('no crash', error.message));
      this.#child.once('exit', (code, signal) =>
        broken('no crash', `the process ended with ${code ?? signal}: ${errors}`),
      );
      this.#child.send(order);
    });
  }

  async readCoverage(): Promise<Coverage> {
    this.#child.send('coverage');
    return (await once(this.#child, 'message'))[0];
  }

  end(): void {
    this.ended = true;
    this.#child.removeAllListeners();
    this.#child.kill('SIGKILL');
  }
}

/** The result for a run whose process ended without sending a result. */
function failedResult({ seed }: SeedOrder, rule: string, message: string): FailedRun {
  const failure = { rule, message, lastEvents: [] };
  return { seed, steps: 0, virtualMilliseconds: 0, faults: {}, traceHash: '', failure };
}
