/** Gives trials and rollouts the problems that visitors of the site can notice. */

import type { Problem } from '../../base/problems/problem.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import type { NodeServices } from '../component.ts';
import { followWorkloads } from './follow-workloads.ts';
import { withApplications } from './site-problems.ts';

/**
 * Returns the problems of all nodes without any delay, so it includes parts that are only starting, and
 * rollouts that are under way. Null while they are not known.
 */
export type ReadHealth = () => Promise<readonly Problem[] | null>;

/** Callers within this time share the answers of the nodes. */
const sharedMilliseconds = 1_500;

/** Call it in a component's `lead`. */
export function followHealth(
  { componentProblems }: Pick<NodeServices, 'componentProblems'>,
  term: ControllerContext,
): ReadHealth {
  const workloads = followWorkloads(term);
  return async () => {
    const ofComponents = await componentProblems(sharedMilliseconds);
    const all = workloads();
    return all && ofComponents && withApplications(ofComponents, all).filter(({ isHealth }) => isHealth);
  };
}
