/** Names the sources of `collector.ts`: each online node, and each component that reads the API. */

import type { Problem } from '../../base/problems/problem.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { NodeServices, ProblemSource } from '../component.ts';
import type { ComponentRunner } from '../runner/component-runner.ts';
import { componentClient } from '../runner/rights.ts';

export function problemSources(
  services: NodeServices,
  runner: ComponentRunner,
): ReadonlyMap<string, ProblemSource> | null {
  const { members, serving, nodeName, nodeProblems } = services;
  const known = serving.obstacle === null ? members.known() : null;
  if (known === null) return null;
  const ofNodes = known
    .filter(({ isOnline }) => isOnline)
    .map(({ name }): [string, ProblemSource] => [
      `Node ${name}`,
      async () =>
        name === nodeName() ? nodeProblems() : ((await askProblems(services, name, 'node-problems')) ?? []),
    ]);
  return new Map([...ofNodes, ...runner.clusterSources()]);
}

/** Resolves with null if the node lacks the page. Rejects with `ApiError`. */
export async function askProblems(
  { server }: Pick<NodeServices, 'server'>,
  node: string,
  page: 'node-problems' | 'site-problems',
): Promise<readonly Problem[] | null> {
  const path = `/api/v1/nodes/${encodeURIComponent(node)}/proxy/${page}/all`;
  try {
    const answer = await componentClient(server, 'trivet-problems/1').document(path, 'application/json');
    return Array.isArray(answer) ? answer : null;
  } catch (error) {
    if (error instanceof ApiError && error.code === 404) return null;
    throw error;
  }
}
