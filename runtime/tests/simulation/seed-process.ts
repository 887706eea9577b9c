/** A child process that runs the seeds that it receives over its channel, one after the other. */
import type { RunResult } from './run-result.ts';

export interface SeedOrder {
  readonly seed: number;
  /** Only for the datastore: the steps before the faults end. */
  readonly steps: number;
  /** The part of the project that is simulated. */
  readonly subject: 'datastore' | 'workloads' | 'site';
}

let site: ReturnType<typeof loadSite> | undefined;

/** The site runs as a bundle, so its mutation is applied there, and not by `mutation-hook.ts`. */
async function loadSite() {
  const { bundleSite, loadBundle } = await import('./site/bundle.ts');
  return loadBundle(await bundleSite(JSON.parse(process.env.TRIVET_MUTATION ?? '[]')));
}

/** Runs one seed. Loads only the simulation that is needed, because loading takes a while. */
async function run({ seed, steps, subject }: SeedOrder): Promise<RunResult> {
  if (subject === 'datastore') return (await import('./run-seed.ts')).runSeed(seed, steps);
  if (subject === 'workloads') return (await import('./workloads/run-workloads.ts')).runWorkloads(seed);
  site ??= loadSite();
  return (await site).runHistory(seed);
}

process.on('message', (order: SeedOrder) => {
  void run(order).then((result) => process.send?.(result));
});
process.on('disconnect', () => process.exit());
