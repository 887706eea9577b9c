/** Joins the reports of several nodes. Pure. */
import { bySeverity, type Problem } from '../../base/problems/problem.ts';

/** A problem that several nodes report becomes one. The most serious problem comes first. */
export function joinProblems(problems: readonly Problem[]): readonly Problem[] {
  return [...Map.groupBy(problems.toSorted(bySeverity), ({ key }) => key).values()].map((same) => ({
    ...same[0]!,
    nodes: [...new Set(same.flatMap(({ nodes }) => nodes))].sort(),
  }));
}
