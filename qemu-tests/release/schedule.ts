/** Chooses the checks of one run, and starts them in their order. */
import { UsageError } from '../long-command.ts';
import type { Check } from './checks.ts';

/** @param shard `2/8` chooses every eighth check, beginning with the second */
export function chooseChecks(all: readonly Check[], filters: readonly string[], shard: string): Check[] {
  const [, part = 0, parts = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? [];
  if (part < 1 || part > parts)
    throw new UsageError(`--shard ${shard}: write it as 2/8, for the second of eight`);
  const isChosenBy = (filter: string, { name }: Check): boolean =>
    all.some((one) => one.name === filter) ? name === filter : name.includes(filter);
  const unmatched = filters.find((filter) => !all.some((check) => isChosenBy(filter, check)));
  if (unmatched !== undefined)
    throw new UsageError(`no check has ${JSON.stringify(unmatched)} in its name: --list shows them`);
  return all
    .filter((check) => filters.length === 0 || filters.some((filter) => isChosenBy(filter, check)))
    .filter((_, index) => index % parts === part - 1);
}

export interface ScheduleOptions {
  readonly jobs: number;
  readonly mayStart: () => boolean;
  readonly run: (check: Check) => Promise<void>;
}

/** Ends when all started checks have ended, also if it rejects. */
export async function runChecks(
  checks: readonly Check[],
  { jobs, mayStart, run }: ScheduleOptions,
): Promise<void> {
  const running = new Map<Promise<void>, number>();
  const freeJobs = (): number => [...running.values()].reduce((free, load) => free - load, jobs);
  try {
    for (const check of checks) {
      while (freeJobs() < (check.isAlone ? jobs : check.load)) await Promise.race(running.keys());
      if (!mayStart()) break;
      const ended: Promise<void> = run(check).then(() => void running.delete(ended));
      running.set(ended, check.load);
      if (check.isAlone) await ended;
    }
    await Promise.all(running.keys());
  } finally {
    await Promise.allSettled(running.keys());
  }
}
