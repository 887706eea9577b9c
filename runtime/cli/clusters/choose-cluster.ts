/** Decides which cluster a command without `--server` means. Pure. */
import { usageError } from '../words/command-error.ts';
import type { Candidates } from './candidates.ts';

export function namesOf({ running, sites }: Candidates): readonly string[] {
  return [...running.map(({ name }) => name), ...sites];
}

/** Local clusters come before all sites. Returns null if there is no cluster, or no clear choice. */
export function defaultCluster({ running, sites, preferred }: Candidates): string | null {
  const names = running.length > 0 ? running.map(({ name }) => name) : sites;
  return names.find((name) => names.length === 1 || name === preferred) ?? null;
}

/**
 * Returns the cluster's name, or throws a usage error.
 * @param named the value of `--cluster`
 */
export function chooseCluster(candidates: Candidates, named: string | undefined, isReading: boolean): string {
  const names = namesOf(candidates);
  const remember = 'To remember a site, use one command with --server ADDRESS.';
  if (named !== undefined) {
    if (names.includes(named)) return named;
    const known = names.length === 0 ? '' : ` Use one of: ${names.join(', ')}.`;
    throw usageError(
      `No cluster ${named} runs here, or is remembered in ${candidates.keys}.${known} ${remember}`,
    );
  }
  if (names.length === 0)
    throw usageError(`No cluster runs here, or is remembered in ${candidates.keys}: add --server ADDRESS.`);
  const name = defaultCluster(candidates);
  if (name === null)
    throw usageError(`There are several clusters: add --cluster with one of ${names.join(', ')}.`);
  if (isReading || !candidates.sites.includes(name)) return name;
  throw usageError(`This command would change the site ${name}, so it needs its name: add --cluster ${name}`);
}
