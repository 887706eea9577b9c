/** Decides what all results of one check say about this code. A pass erases no failure. Pure. */
import type { KnownFault } from './known-faults.ts';
import type { Result } from './record.ts';

export const states = ['passed', 'known', 'failed', 'skipped', 'not run'] as const;

export interface Verdict {
  readonly state: (typeof states)[number];
  readonly remark: string;
  /** The duration of the last run. */
  readonly seconds: number;
}

export function decideVerdict(
  { check, code }: Pick<Result, 'check' | 'code'>,
  record: readonly Result[],
  knownFaults: readonly KnownFault[],
): Verdict {
  const runs = record.filter((one) => one.check === check && one.code === code);
  const faults = knownFaults.filter((one) => one.check === check);
  const verdict = (state: Verdict['state'], remark = '') => ({
    state,
    remark,
    seconds: runs.at(-1)?.seconds ?? 0,
  });
  const { passed = [], failed = [], skipped = [] } = Object.groupBy(runs, ({ outcome }) => outcome);
  const failures = failed.flatMap(({ remarks }) => remarks);
  const faultOf = (text: string) => faults.find(({ failure }) => failure.test(text))?.name;
  const unknown = failures.find((text) => faultOf(text) === undefined);
  if (unknown !== undefined)
    return verdict('failed', `in ${failed.length} of ${runs.length} runs: ${unknown}`);
  const outdated = passed.length > 0 && faults.find(({ isCertain }) => isCertain);
  if (outdated) return verdict('failed', `it has passed: take "${outdated.name}" out of known-faults.ts`);
  if (failed.length > 0) return verdict('known', [...new Set(failures.map(faultOf))].join('; '));
  if (passed.length > 0) return verdict('passed');
  return skipped.length > 0 ? verdict('skipped', skipped.at(-1)!.remarks.join('; ')) : verdict('not run');
}
