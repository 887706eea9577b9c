/** The addon `ingress`: the controller of this node's HAProxy. */

import path from 'node:path';
import { existsSync } from '../../base/host/files.ts';
import { generateKeyPairSync } from '../../base/host/random.ts';
import { os } from '../../base/host/system.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { certificateThread } from '../../cluster/certificates/thread.ts';
import { gauge } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { explainTakers, followPortTakers } from '../addons/port-takers.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { ingress, standardPorts } from './declaration.ts';
import type { ProxyLoad } from './haproxy/control.ts';
import { Haproxy } from './haproxy/proxy.ts';
import { type RunningIngress, runIngress } from './run-ingress.ts';

export { rights } from './rights.ts';

export { cleanUp } from './status/clean-up.ts';

/** Each thread costs memory, and four of them fill the network of a small site. */
const maxThreads = 4;

const installedProgram = `${installPaths.engine}/bin/haproxy`;

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { node, problem } = await context.use('containers');
  if (node === null)
    return { details: () => [`This node serves no routes, because it runs no containers: ${problem()}`] };
  const proxy = new Haproxy({
    program: existsSync(installedProgram) ? installedProgram : `/${ingress.programs.haproxy[0]}`,
    selfSigned: () => selfSigned(context),
    directory: path.join(path.dirname(context.config().containers.request), 'ingress'),
    addresses: existsSync('/proc/net/if_inet6') ? ['0.0.0.0', '::'] : ['0.0.0.0'],
    ports: standardPorts,
    threads: Math.min(os.availableParallelism(), maxThreads),
    isRoot: true,
  });
  const takersOf = followPortTakers(context);
  // `node-state.ts` reports the pods.
  const conflicts = () =>
    Object.values(standardPorts).flatMap((port) => explainTakers('ingress', port, takersOf(port).services));
  let running: RunningIngress | undefined;
  const started = node.network.then((network) => {
    if (!context.signal.aborted) running = runIngress(context, network, proxy);
  });
  return {
    lead: (term, server) => void started.then(() => running?.lead(term, server)),
    waitsFor: () => (running ? running.waitsFor() : 'The network of the pods has not started yet.'),
    problems: () => [
      ...(running?.problems() ?? []),
      ...listedProblems('AddonPortClosed', 'Addon ingress', conflicts()),
    ],
    metrics: { node: async () => loadMetrics(proxy.load) },
    details: () => running?.details() ?? [],
    stop: async (reason) => {
      await running?.stop(reason);
      if (reason === 'disabled') await proxy.stop();
    },
  };
}

function loadMetrics(load: ProxyLoad | null) {
  if (load === null) return [];
  return [
    gauge('trivet_ingress_connections', 'Open connections of clients.', load.connections),
    gauge('trivet_ingress_max_connections', 'Further clients wait.', load.limit),
  ];
}

/** Uses a thread, so that the certificate library does not stay in memory. */
async function selfSigned({ startThread }: ComponentContext): Promise<string> {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const thread = certificateThread(() => startThread('certificates'));
  try {
    return `${await thread.run('createSelfSigned', key, 'Trivet ingress fallback')}\n${key}`;
  } finally {
    await thread.close();
  }
}
