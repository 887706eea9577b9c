/** Chooses the problems that `trivet status` shows on one node. Pure. */

import type { ClusterStatus } from '../../admin/protocol.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { bySeverity, delayOf, reportedBy } from '../../base/problems/problem.ts';
import { problemsOfStatus, type Warned, warnedOf } from '../../base/problems/sentences.ts';
import { isOfWorkload } from './application-problems.ts';
import { membershipProblems } from './status-problems.ts';

/** Whether every node shows it, and not only the one that has found it. */
export function isShownEverywhere({ isHealth, code }: Problem): boolean {
  return (
    isHealth ||
    ['ApplicationStopped', 'CronJobFailed', 'RestoreIncomplete', 'HostPortTaken', 'VolumeFilling'].includes(
      code,
    )
  );
}

/**
 * @param found the present problems of this node's components, and those that it has read from the API
 * @param due the problems that have lasted for their delays. They may be a few seconds old.
 */
export function showProblems(
  status: ClusterStatus,
  found: readonly Problem[],
  due: readonly Problem[],
): Required<Warned> {
  const { name } = status.self;
  const since = new Map(due.toReversed().map((one) => [one.key, one.since]));
  const dated = (one: Problem): Problem => ({ ...one, since: since.get(one.key) ?? one.since });
  const own = [...problemsOfStatus(status), ...found]
    .map((one) => reportedBy(name, one))
    .filter((one) => delayOf(one) === 0 || since.has(one.key));
  const keys = new Set(own.map(({ key }) => key));
  // This node knows better whether the others have ended.
  const isFoundElsewhere = (one: Problem) =>
    isOfWorkload(one) || (one.nodes.length > 0 && !one.nodes.includes(name));
  const foreign = due.filter((one) => isShownEverywhere(one) && isFoundElsewhere(one) && !keys.has(one.key));
  const { warnings, problems } = warnedOf([...foreign, ...own].map(dated).sort(bySeverity));
  return { warnings, problems: [...membershipProblems(status).map(dated), ...problems] };
}
