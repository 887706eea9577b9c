/** A child process that runs the seeds that it receives over its channel, one after the other. */
import type { RunResult } from './run-result.ts';

export interface SeedOrder {
  readonly seed: number;
  /** Only for the datastore: the steps before the faults end. */
  readonly steps: number;
  /** The part of the project that is simulated. */
  readonly subject: 'datastore' | 'workloads' | 'site';
  /** Only for the site: record the lines that are reached, as an answer to the message `coverage`. */
  readonly hasCoverage?: boolean;
}

let site: ReturnType<typeof loadSite> | undefined;

/** The site runs as a bundle, so its mutation is applied there, and not by `mutation-hook.ts`. */
async function loadSite(hasCoverage = false) {
  const { bundleSite, loadBundle } = await import('./site/bundle.ts');
  const code = await bundleSite(JSON.parse(process.env.TRIVET_MUTATION ?? '[]'));
  const readCoverage = hasCoverage ? await (await import('./site/coverage.ts')).startCoverage(code) : null;
  return { ...loadBundle(code), readCoverage };
}

/** Runs one seed. Loads only the simulation that is needed, because loading takes a while. */
async function run({ seed, steps, subject, hasCoverage }: SeedOrder): Promise<RunResult> {
  if (subject === 'datastore') return (await import('./run-seed.ts')).runSeed(seed, steps);
  if (subject === 'workloads') return (await import('./workloads/run-workloads.ts')).runWorkloads(seed);
  site ??= loadSite(hasCoverage);
  return (await site).runHistory(seed);
}

process.on('message', async (order: SeedOrder | 'coverage') => {
  process.send?.(order === 'coverage' ? await (await site)?.readCoverage?.() : await run(order));
});
process.on('disconnect', () => process.exit());
