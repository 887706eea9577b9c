/** One side of a comparison: a cluster on this machine that serves the Kubernetes API. */
import { until } from '../../../testing/until.ts';
import type { ApiTarget } from './api-client.ts';
import type { StartedAgents } from './start-agents.ts';

/** The datastore's role on the node to which the client is connected. A follower must ask the leader. */
export type Role = 'leader' | 'follower';

export interface ComparedCluster {
  /** The API of each node. */
  readonly targets: readonly ApiTarget[];
  /** The processes of each node. */
  readonly pids: readonly (readonly number[])[];
  readonly targetWith: (role: Role) => Promise<ApiTarget>;
  readonly stop: () => Promise<void>;
}

export type ComparedClusters = Readonly<Record<'ours' | 'theirs', ComparedCluster>>;

export function asCompared({ nodes, target, stop }: StartedAgents): ComparedCluster {
  const find = async (role: Role): Promise<ApiTarget | null> => {
    for (const node of nodes) {
      const [{ id }, { leader }] = await Promise.all([node.info(), node.status()]);
      if (leader !== null && (leader === id) === (role === 'leader'))
        return { ...target, port: node.apiPort };
    }
    return null;
  };
  return {
    targets: nodes.map(({ apiPort }) => ({ ...target, port: apiPort })),
    pids: nodes.map(({ pid }) => [pid ?? 0]),
    targetWith: (role) => until(`a node is the ${role}`, () => find(role)),
    stop,
  };
}
