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

/**
 * While the lab is in use, later checks pass those that wait for it. Ends when all started checks have ended,
 * also if it rejects.
 */
export async function runChecks(
  checks: readonly Check[],
  { jobs, mayStart, run }: ScheduleOptions,
): Promise<void> {
  const waiting = new Set(checks);
  const running = new Map<Promise<void>, Check>();
  const loadOf = ({ isAlone, load }: Check): number => (isAlone ? jobs : load);
  const findNext = (): Check | undefined => {
    const others = [...running.values()];
    const next = [...waiting].find(({ needsLab }) => !needsLab || !others.some((one) => one.needsLab));
    return next && others.reduce((sum, one) => sum + loadOf(one), loadOf(next)) <= jobs ? next : undefined;
  };
  try {
    while (waiting.size > 0 && mayStart()) {
      const check = findNext();
      if (check === undefined) {
        await Promise.race(running.keys());
        continue;
      }
      waiting.delete(check);
      const ended: Promise<void> = run(check).then(() => void running.delete(ended));
      running.set(ended, check);
    }
    await Promise.all(running.keys());
  } finally {
    await Promise.allSettled(running.keys());
  }
}
