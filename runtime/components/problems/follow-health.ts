/** Gives trials and rollouts the problems that visitors of the site can notice. */

import type { Problem } from '../../base/problems/problem.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import type { NodeServices } from '../component.ts';
import { applicationProblems } from './application-problems.ts';
import { followWorkloads } from './follow-workloads.ts';

/**
 * Returns the problems of all nodes without any delay, so it includes parts that are only starting. Null
 * while they are not known.
 */
export type ReadHealth = () => Promise<readonly Problem[] | null>;

/** Call it in a component's `lead`. */
export function followHealth(_services: NodeServices, term: ControllerContext): ReadHealth {
  const workloads = followWorkloads(term);
  return async () => {
    const all = workloads();
    return all && applicationProblems(all);
  };
}
