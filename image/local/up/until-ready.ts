/** Waits until pods can run in a local cluster, and writes its kubeconfig. */

import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import tls from 'node:tls';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { askAccess, type OperatorAccess } from '../../../runtime/cli/operator-access.ts';
import { openSession } from '../../../runtime/cli/remote-session.ts';
import { type ApiAccess, readFromApi } from '../../../runtime/cluster/operator/api-request.ts';
import { publishDashboardPorts } from '../../../runtime/cluster/operator/dashboard-addresses.ts';
import { formatKubeconfig } from '../../../runtime/cluster/operator/kubeconfig.ts';
import { writePrivate } from '../../../runtime/cluster/operator/merge-kubeconfig.ts';
import type { Node } from '../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isWitnessNode } from '../../../runtime/kubernetes/api/witness-node.ts';
import { BuildError } from '../../base/build-error.ts';
import { type ClusterPlan, contextName, pathsOf, runsContainers } from './cluster-plan.ts';
import type { NodeEndpoint } from './cluster-ports.ts';
import type { StartedCluster } from './local-cluster.ts';

const againMilliseconds = 100;
const answerMilliseconds = 10_000;
/** The objects without which the API refuses a pod, or its node cannot start it. */
const neededByPods = ['serviceaccounts/default', 'configmaps/kube-root-ca.crt', 'services/kubernetes'];

/**
 * @param sharedApiPort the port for the kubeconfig's main context. Default: that of the first node.
 * @throws BuildError if a program fails, or if the cluster is not ready after `limitSeconds`
 */
export async function untilReady(
  plan: ClusterPlan,
  cluster: StartedCluster,
  limitSeconds: number,
  sharedApiPort?: number,
): Promise<void> {
  const retry = retrying(cluster, limitSeconds);
  const own = await retry(() => openApi(plan, cluster.endpoints[0]!));
  const nodes = cluster.endpoints.map(({ name, apiPort }) => ({ name, host: '127.0.0.1', port: apiPort }));
  for (const name of neededByPods)
    await retry(() => readFromApi({ ...own, node: nodes[0]! }, `/api/v1/namespaces/default/${name}`));
  const pages = new Map(
    [...cluster.endpoints, ...(cluster.reserved ?? [])].flatMap(({ name, dashboardPort }) =>
      dashboardPort ? [[name, dashboardPort]] : [],
    ),
  );
  if (pages.size > 0) await retry(() => publishDashboardPorts({ ...own, node: nodes[0]! }, pages));
  if (runsContainers(plan)) for (const node of nodes) await retry(() => requireReady({ ...own, node }));
  const floating = sharedApiPort === undefined ? null : { ...own.node, port: sharedApiPort };
  const stored = await retry(() => openApi(plan, cluster.endpoints[0]!, 'trivet-up'));
  writePrivate(
    pathsOf(plan.directory).kubeconfig,
    formatKubeconfig({ ...stored, cluster: contextName(plan.name), nodes, floating }),
  );
}

/** Returns a function that repeats an attempt until it succeeds. All its calls share the time limit. */
export function retrying(cluster: StartedCluster, limitSeconds: number) {
  const deadline = performance.now() + limitSeconds * 1000;
  return async <T>(attempt: () => Promise<T>): Promise<T> => {
    for (; ; await pause(againMilliseconds)) {
      const failure = cluster.programs().find((program) => program.failure !== null)?.failure;
      if (failure) throw new BuildError('local-cluster', `The cluster cannot start: ${failure}`);
      try {
        return await attempt();
      } catch (cause) {
        if (performance.now() < deadline) continue;
        const message = `The cluster is not ready after ${limitSeconds} s: ${messageOf(cause)}\nOn a slow computer, raise --timeout.`;
        throw new BuildError('local-cluster', message, { cause });
      }
    }
  };
}

/** Gets the operator's certificate for the API of a node. `askAccess` explains `destination`. */
export async function openApi(
  plan: ClusterPlan,
  { name, apiPort, peerPort }: NodeEndpoint,
  destination?: string,
): Promise<ApiAccess & OperatorAccess['own']> {
  // Ask only a member, because a blank node would log a warning about the operator's connection.
  await requireMember(apiPort);
  const server = `127.0.0.1:${peerPort}`;
  const { keys } = pathsOf(plan.directory);
  const session = await openSession({ server, keys, cluster: undefined, fingerprint: undefined });
  const { own } = await askAccess({ ...session, say: () => {} }, destination);
  return { ...own, node: { name, host: '127.0.0.1', port: apiPort } };
}

/**
 * A node opens the port of the API when it has become a member. Nothing is sent, so any certificate will do.
 */
async function requireMember(port: number): Promise<void> {
  const socket = tls.connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(answerMilliseconds) });
  } catch (cause) {
    throw new Error('the nodes have not formed a cluster yet', { cause });
  } finally {
    socket.destroy();
  }
}

/** Rejects with the reason if the node takes no pods. Taints from the recipe do not count. */
async function requireReady(api: ApiAccess): Promise<void> {
  const { name } = api.node;
  const { metadata, spec, status } = (await readFromApi(api, `/api/v1/nodes/${name}`)) as Node;
  if (isWitnessNode({ metadata })) return;
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready?.status !== 'True' || !status?.nodeInfo?.containerRuntimeVersion)
    throw new Error(`${name} runs no containers: ${ready?.message ?? 'it has not reported yet'}`);
  const taint = spec?.taints?.find(({ key }) => key?.startsWith('node.kubernetes.io/'));
  if (taint !== undefined) throw new Error(`${name} has the taint ${taint.key}`);
}
