/**
 * The background process of `trivet up`. It gets one `SupervisorRequest`, answers with a `SupervisorAnswer`,
 * and keeps the cluster running until SIGTERM. If the command ends before the answer, the cluster ends too.
 */
import { once } from 'node:events';
import { messageOf } from '../../runtime/base/message-of.ts';
import { startApiOnly } from './api-only.ts';
import type { ClusterPlan } from './cluster-plan.ts';
import { type StartedCluster, startCluster } from './local-cluster.ts';
import { untilReady } from './until-ready.ts';

export interface SupervisorRequest {
  readonly plan: ClusterPlan;
  readonly limitSeconds: number;
}

export interface ReadyCluster extends Pick<StartedCluster, 'endpoints' | 'ports'> {
  /** The file of the network namespace from which all nodes can be reached; null if only the API runs. */
  readonly network: string | null;
}

export type SupervisorAnswer = { readonly ready: ReadyCluster } | { readonly failure: string };

const answer = (message: SupervisorAnswer) => new Promise((resolve) => process.send?.(message, resolve));
const giveUp = (): never => process.exit(1);

async function supervise({ plan, limitSeconds }: SupervisorRequest): Promise<void> {
  const withNodes = plan.isApiOnly ? null : await startCluster(plan);
  await using cluster = withNodes ?? (await startApiOnly(plan));
  await untilReady(plan, cluster, limitSeconds);
  const terminated = once(process, 'SIGTERM');
  process.off('disconnect', giveUp);
  const network = withNodes === null ? null : `/proc/${withNodes.network.host.pid}/ns/net`;
  await answer({ ready: { endpoints: cluster.endpoints, ports: cluster.ports, network } });
  await terminated;
}

process.on('disconnect', giveUp);
const [request] = (await once(process, 'message')) as [SupervisorRequest];
await supervise(request).catch((error: unknown) => {
  console.error(messageOf(error));
  return answer({ failure: messageOf(error) });
});
process.exit();
