/** Reads `trivet status` of every node, because each node shows only its own warnings and the cluster's. */

import type { ClusterStatus } from '../../admin/protocol.ts';
import { within } from '../../base/within.ts';
import type { NodeServices } from '../component.ts';
import { componentClient } from '../runner/rights.ts';

export interface Statuses<Status = ClusterStatus> {
  readonly own: Status;
  /** The statuses of the other nodes that have answered. Empty without a quorum. */
  readonly others: readonly Status[];
}

const limitMilliseconds = 5_000;

/** @param page the path below `nodes/NAME/proxy/` at which the calling component serves `status()` as JSON */
export async function readStatuses<Status extends ClusterStatus>(
  {
    server,
    serving,
    status,
  }: Pick<NodeServices, 'server' | 'serving'> & { readonly status: () => Promise<Status> },
  page: string,
): Promise<Statuses<Status>> {
  const own = await status();
  if (own.leader === null || serving.obstacle !== null) return { own, others: [] };
  const client = componentClient(server, 'trivet-problems/1');
  const asked = own.nodes
    .filter(({ id, online }) => online && id !== own.self.id)
    .map(async ({ id, name }) => {
      const path = `/api/v1/nodes/${encodeURIComponent(name)}/proxy/${page}`;
      const asking = client.document(path, 'application/json') as Promise<Status>;
      const answer = await within(limitMilliseconds, asking).catch(() => null);
      return answer?.self?.id === id ? [answer] : [];
    });
  return { own, others: (await Promise.all(asked)).flat() };
}
