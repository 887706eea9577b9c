/**
 * The background process of `trivet up`. It gets one `SupervisorRequest`, answers with a `SupervisorAnswer`,
 * and keeps the cluster running until SIGTERM. If the command ends before the answer, the cluster ends too.
 */

import { once } from 'node:events';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { readOperatorKey } from '../../../runtime/cluster/operator/operator-key.ts';
import type { User } from '../../base/process/sudo-user.ts';
import { Announcement } from './announcement.ts';
import { startApiOnly } from './api-only.ts';
import type { ApplicationState } from './application/application-state.ts';
import { observeApplication } from './application/observe-application.ts';
import { type ClusterPlan, contextName, pathsOf } from './cluster-plan.ts';
import { type PowerRequests, serveControl } from './control-socket.ts';
import { type ControlledCluster, startCluster } from './local-cluster.ts';
import { applyLive, applyVersion, type NextVersion } from './next-version.ts';
import type { PublishedPort } from './published-ports.ts';
import { untilReady } from './until-ready.ts';

export interface SupervisorRequest {
  readonly plan: ClusterPlan;
  readonly limitSeconds: number;
  /** The user who ran sudo. */
  readonly owner: User | null;
}

export interface ReadyCluster extends Pick<ControlledCluster, 'endpoints' | 'ports' | 'floating'> {
  /** The file of the network namespace from which all nodes can be reached; null if only the API runs. */
  readonly network: string | null;
}

export type SupervisorAnswer = { readonly ready: ReadyCluster } | { readonly failure: string };

/** The requests on the control socket. */
export type SupervisorRequests = PowerRequests & {
  readonly describe: (nothing: null) => Promise<{ readonly plan: ClusterPlan; readonly ready: ReadyCluster }>;
  readonly publish: (port: PublishedPort) => Promise<PublishedPort>;
  readonly observe: (nothing: null) => Promise<ApplicationState>;
  readonly applyLive: (next: NextVersion) => ReturnType<typeof applyLive>;
  readonly apply: (next: NextVersion) => ReturnType<typeof applyVersion>;
};

const answer = (message: SupervisorAnswer) => new Promise((resolve) => process.send?.(message, resolve));
const giveUp = (): never => process.exit(1);

async function supervise({ plan, limitSeconds, owner }: SupervisorRequest): Promise<void> {
  let announce = (): void => {};
  const withNodes = plan.isApiOnly ? null : await startCluster(plan, () => announce());
  await using cluster = withNodes ?? (await startApiOnly(plan));
  await untilReady(plan, cluster, limitSeconds, cluster.apiPort);
  const network = withNodes === null ? null : `/proc/${withNodes.network.host.pid}/ns/net`;
  const [requested, ports] = [[...plan.ports], [...cluster.ports]];
  const describe = (): ReadyCluster => ({
    endpoints: cluster.endpoints,
    ports,
    floating: cluster.floating,
    network,
  });
  const { keys, control } = pathsOf(plan.directory);
  using announcement = new Announcement(contextName(plan.name), readOperatorKey(keys).privateKey, owner);
  announce = () => {
    const machines = cluster.endpoints.map(({ name, ...ports }) => ({
      name,
      node: name,
      isOn: cluster.isOn(name),
      ports,
    }));
    announcement.update({ machines, apiPort: cluster.apiPort, control });
  };
  let { settings } = plan;
  await using _control = await serveControl(control, {
    off: (name) => cluster.off(name).finally(announce),
    on: (name) => cluster.on(name).finally(announce),
    add: () => cluster.add(null).finally(announce),
    describe: async () => ({ plan: { ...plan, settings, ports: requested }, ready: describe() }),
    async publish(wanted) {
      const opened = await cluster.forward(wanted);
      requested.push(wanted);
      ports.push(opened);
      return opened;
    },
    observe: observeApplication(plan, cluster, ports),
    applyLive: (next) => applyLive({ ...plan, settings }, cluster, next),
    async apply(next) {
      const problems = await applyVersion({ ...plan, settings }, cluster, next);
      settings = next.settings;
      return problems;
    },
  } satisfies SupervisorRequests);
  announce();
  const terminated = once(process, 'SIGTERM');
  process.off('disconnect', giveUp);
  await answer({ ready: describe() });
  await terminated;
}

process.on('disconnect', giveUp);
const [request] = (await once(process, 'message')) as [SupervisorRequest];
await supervise(request).catch((error: unknown) => {
  console.error(messageOf(error));
  return answer({ failure: messageOf(error) });
});
process.exit();
