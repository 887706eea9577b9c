/** Joins the reports of several nodes. Pure. */
import type { ProblemCode } from '../../base/problems/catalogue.ts';
import { bySeverity, type Problem } from '../../base/problems/problem.ts';

/** These follow from missing pods, which they cannot name. */
export const withoutPods: readonly ProblemCode[] = ['RouteUnavailable', 'AddressWithoutHolder'];

/** A problem that several nodes report becomes one. The most serious problem comes first. */
export function joinProblems(problems: readonly Problem[]): readonly Problem[] {
  return [...Map.groupBy(problems.toSorted(causesFirst), ({ key }) => key).values()].map((same) => ({
    ...same[0]!,
    nodes: [...new Set(same.flatMap(({ nodes }) => nodes))].sort(),
  }));
}

/** Sorts by severity. Within one severity, an application comes before its routes and addresses. */
export function causesFirst(one: Problem, other: Problem): number {
  return (
    bySeverity(one, other) ||
    Number(withoutPods.includes(one.code)) - Number(withoutPods.includes(other.code))
  );
}
