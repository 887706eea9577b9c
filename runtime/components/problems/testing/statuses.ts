/** Makes the status of a cluster with the members node-1 to node-3. */

import type { ClusterStatus, NodeStatus } from '../../../admin/protocol.ts';
import type { Problem } from '../../../base/problems/problem.ts';
import { listedProblems } from '../../../base/problems/sentences.ts';
import { composeStatus } from '../../../cluster/members/status.ts';
import type { NodeId } from '../../../raft/types.ts';

export function statusOf(
  self: string,
  warnings: readonly (string | Problem)[] = [],
  offline: readonly string[] = [],
): ClusterStatus {
  const nodes = ['node-1', 'node-2', 'node-3'].map(
    (name) => ({ id: name, name, role: 'voter', online: !offline.includes(name) }) as NodeStatus,
  );
  return composeStatus({
    clusterName: 'edge',
    clusterId: 'c1',
    self: { id: self, name: self },
    leader: offline.length > 1 ? null : ('node-1' as NodeId),
    revision: 1,
    nodes,
    roles: { voters: 3 },
    mayVote: 3,
    time: 0,
    features: [],
    problems: warnings.flatMap((one) =>
      typeof one === 'string' ? listedProblems('MetricsPortClosed', 'Cluster', [one]) : one,
    ),
  });
}
