/**
 * The rule for all updates: what worked before must keep working, and what was broken before does not count.
 * Trials, the step to the next machine, and waves use it. Pure.
 */
import type { Problem } from '../../base/problems/problem.ts';

/** The worst severity of each subject that had a problem before an update. */
export type Baseline = Readonly<Record<string, 'critical' | 'warning'>>;

type Rated = Pick<Problem, 'subject' | 'severity'>;

export function baselineOf(problems: readonly Rated[]): Baseline {
  const entries = (['warning', 'critical'] as const).flatMap((severity) =>
    problems.filter((one) => one.severity === severity).map(({ subject }) => [subject, severity] as const),
  );
  return Object.fromEntries(entries);
}

/** Returns the problems of subjects that are in a worse state than before. */
export function findRegressions<One extends Rated>(before: Baseline, now: readonly One[]): readonly One[] {
  return now.filter(
    ({ subject, severity }) =>
      severity !== 'info' && before[subject] !== 'critical' && before[subject] !== severity,
  );
}
