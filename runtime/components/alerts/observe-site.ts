/** Lists the site's problems, and holds those that are unknown now, or only follow from another one. Pure. */

import type { Problem } from '../../base/problems/problem.ts';
import { applicationProblems, type Workloads } from '../problems/application-problems.ts';
import type { Statuses } from '../problems/read-statuses.ts';
import { statusProblems } from '../problems/status-problems.ts';
import type { Observation } from './plan-alerts.ts';

/** @param workloads null while they have not been listed */
export function observeSite({ own, others }: Statuses, workloads: Workloads | null): Observation {
  const problems = [...statusProblems(own, others), ...(workloads ? applicationProblems(workloads) : [])];
  const keys = new Set(problems.map(({ key }) => key));
  const offline = own.nodes.filter(({ online }) => !online).map(({ name }) => name);
  const silent = new Set(own.nodes.map(({ name }) => name));
  for (const { self } of [own, ...others]) silent.delete(self.name);
  const running = new Set(
    workloads?.cronJobs.flatMap(({ metadata, status }) =>
      status?.active?.length ? `CronJobFailed/${metadata?.namespace}/${metadata?.name}` : [],
    ),
  );
  const isHeld = ({ kind, key, title, advice, nodes, namespace }: Problem): boolean => {
    if (namespace !== '' && workloads === null) return true;
    switch (kind) {
      case 'StatusWarning':
      case 'UnplannedRestart':
        return nodes.every((name) => silent.has(name)) || mentions(`${title} ${advice}`, offline);
      case 'NotHighlyAvailable':
        return offline.length > 0;
      case 'ApplicationDegraded':
        return offline.length > 0 || keys.has(key.replace(kind, 'ApplicationDown'));
      default:
        return running.has(key) && !keys.has(key);
    }
  };
  return { problems: problems.filter(({ severity }) => severity !== 'info'), isHeld };
}

function mentions(text: string, names: readonly string[]): boolean {
  return text.match(/[\w-]+(\.[\w-]+)*/g)?.some((word) => names.includes(word)) === true;
}
