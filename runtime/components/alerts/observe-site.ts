/** Lists the site's problems, and holds those that are unknown now, or only follow from another one. Pure. */

import { entryOf } from '../../base/problems/catalogue.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { isOfWorkload, type Workloads } from '../problems/application-problems.ts';
import type { Statuses } from '../problems/read-statuses.ts';
import { withApplications } from '../problems/site-problems.ts';
import { statusProblems } from '../problems/status-problems.ts';
import type { Observation } from './plan-alerts.ts';

/** @param workloads null while they have not been listed */
export function observeSite({ own, others }: Statuses, workloads: Workloads | null): Observation {
  const shown = statusProblems(own, others);
  const problems = workloads ? withApplications(shown, workloads) : shown;
  const keys = new Set(problems.map(({ key }) => key));
  const offline = own.nodes.filter(({ online }) => !online).map(({ name }) => name);
  const silent = new Set(own.nodes.flatMap(({ name, online }) => (online ? name : [])));
  for (const { self } of [own, ...others]) silent.delete(self.name);
  const running = new Set(
    workloads?.cronJobs.flatMap(({ metadata, status }) =>
      status?.active?.length ? `CronJobFailed/${metadata?.namespace}/${metadata?.name}` : [],
    ),
  );
  const isOnlyOf = ({ kind, key, nodes }: Problem, names: readonly string[]): boolean =>
    kind !== 'MachineOffline' &&
    !keys.has(key) &&
    nodes.length > 0 &&
    nodes.every((name) => names.includes(name));
  const isHeld = (problem: Problem): boolean => {
    const { code, key } = problem;
    if (!isOfWorkload(problem)) return isOnlyOf(problem, [...silent]);
    if (workloads === null) return true;
    if (code === 'ApplicationDegraded') return keys.has(key.replace(code, 'ApplicationDown'));
    return running.has(key) && !keys.has(key);
  };
  const followsLoss = (problem: Problem): boolean =>
    entryOf(problem.code).followsOffline || isOnlyOf(problem, offline);
  return {
    problems: problems.filter(({ severity }) => severity !== 'info'),
    isHeld,
    loss: { machines: offline, explains: followsLoss },
  };
}
