/** Joins the problems of the workloads with all others. Pure. */

import { delayOf, type Problem } from '../../base/problems/problem.ts';
import { applicationProblems, isOfWorkload, type Workloads } from './application-problems.ts';
import { joinProblems, withoutPods } from './join-problems.ts';

/** The present state of the workloads replaces what `others` say about them, except for `since`. */
export function withApplications(others: readonly Problem[], workloads: Workloads): readonly Problem[] {
  const since = new Map(others.map((one) => [one.key, one.since]));
  const applications = applicationProblems(workloads).map((one) => ({ ...one, since: since.get(one.key) }));
  // The namespace stands in for the link between a route and its pods.
  const cutOff = new Set(
    applications.flatMap((one) => (one.isOfUplink && one.code === 'ApplicationDown' ? one.namespace : [])),
  );
  const rest = others
    .filter((one) => !isOfWorkload(one))
    .map((one) =>
      withoutPods.includes(one.code) && cutOff.has(one.namespace) ? { ...one, isOfUplink: true } : one,
    );
  return joinProblems([...rest, ...applications]);
}

/** Makes a note of a workload's problem that has not lasted for its delay yet. */
export function asStarting(problem: Problem): Problem {
  const title = problem.lostMachines ? problem.title : `${problem.subject} is starting.`;
  return { ...problem, severity: 'info', title };
}

/** Whether a normal start explains the problem. A live page shows one with a clear cause at once. */
export function mayBeStart(problem: Problem): boolean {
  return (
    (problem.since ?? problem.delaySeconds ?? problem.lostMachines) === undefined && delayOf(problem) > 0
  );
}
