/** A child process that runs the seeds that it receives over its channel, one after the other. */
import type { RunResult } from './run-result.ts';

export interface SeedOrder {
  readonly seed: number;
  /** Only for the datastore: the steps before the faults end. */
  readonly steps: number;
  /** The part of the project that is simulated. */
  readonly subject: 'datastore' | 'workloads';
}

/** Runs one seed. Loads only the simulation that is needed, because loading takes a while. */
async function run({ seed, steps, subject }: SeedOrder): Promise<RunResult> {
  if (subject === 'datastore') return (await import('./run-seed.ts')).runSeed(seed, steps);
  return (await import('./workloads/run-workloads.ts')).runWorkloads(seed);
}

process.on('message', (order: SeedOrder) => {
  void run(order).then((result) => process.send?.(result));
});
process.on('disconnect', () => process.exit());
