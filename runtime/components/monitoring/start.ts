/** Starts the addon `monitoring`. Every node offers its programs, and one node looks after the copies. */

import { AdminRefusal } from '../../admin/server.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemIf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { repeat, retry } from '../../base/repeat.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { explainMissingPrograms } from '../addons/missing-programs.ts';
import type { ComponentContext, NodeServices, RunningComponent, Server } from '../component.ts';
import { componentClient } from '../runner/rights.ts';
import { removeObjects } from './clean-up.ts';
import { type Copy, explainCopies, findCopies } from './copies.ts';
import { grantGrafana } from './grafana-access.ts';
import { runHistory } from './history/run-history.ts';
import type { GrafanaAccess } from './methods.ts';
import { methods } from './methods.ts';
import { namespace, noImage, ownName, queryPath, queryPort } from './names.ts';
import { problemsOf } from './objects/shared-objects.ts';
import { findImage, labelNode } from './own-node.ts';
import { runCopies } from './run-copies.ts';

export { rights } from './rights.ts';

const startMilliseconds = 60_000;
const closedPort =
  'The metrics history lacks this node, because its api.metricsPort is 0: remove that setting.';

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { config, server, members } = context;
  const { node, problem } = await context.use('containers');
  const settings = () => addonSettings(config(), 'monitoring');
  const { images } = config().containers;
  const image = node === null ? noImage : findImage(images);
  // The engine knows a new image only when it is ready.
  void keepLabel(context, image, () => node === null || problem() === '');
  let isStarting = true;
  void untilStarted(context).then(() => {
    isStarting = false;
  });
  return {
    lead: (term, tracked) => {
      const client = clientOf(tracked);
      const names = () => members.known()?.map(({ name }) => name) ?? null;
      const running = runCopies(term, {
        client,
        settings,
        clusterName: config().cluster.name,
        members: names,
      });
      void runHistory(term, { client, server, settings, running, isOnline: members.isOnline });
      context.configChanges.listen(running.wake, term.signal);
    },
    waitsFor: () => {
      if (node !== null && image === noImage) return explainMissingPrograms('monitoring', images);
      return isStarting ? 'Its pods are starting.' : null;
    },
    problems: () => problemIf('MetricsPortClosed', thisNode, config().api.metricsPort === 0 && closedPort),
    details: () => [`Prometheus’ API: http://${ownName}.${namespace}:${queryPort}`],
    clusterProblems: async () => (isStarting ? [] : readProblems(clientOf(server))),
    methods: methods.serve({ 'monitoring.grafana': () => grafanaAccess(context) }),
  };
}

export function cleanUp(
  { server }: NodeServices,
  { deleteData }: { readonly deleteData: boolean },
): Promise<void> {
  return removeObjects(clientOf(server), deleteData);
}

async function keepLabel(
  { server, observeNode, clock, signal, log }: ComponentContext,
  image: string,
  isReady: () => boolean,
): Promise<void> {
  const failure = 'the Node could not be labelled yet';
  await repeat({ clock, log, signal, everyMilliseconds: 5_000, failure }, async () => {
    const own = isReady() ? observeNode() : null;
    if (own === null) return 2_000;
    await labelNode(clientOf(server), own.name, image, own.metricsPort?.toString() ?? null);
    return 60_000;
  });
}

/** Resolves when a copy is ready, or when one should have been. */
async function untilStarted({ server, clock, signal }: ComponentContext): Promise<void> {
  const end = clock.now() + startMilliseconds;
  await retry({ clock, signal, everyMilliseconds: 2_000 }, async () => {
    const copies = await readCopies(clientOf(server)).catch(() => []);
    return copies.some(({ isReady }) => isReady) || clock.now() >= end;
  });
}

async function readCopies(client: ApiClient): Promise<readonly Copy[]> {
  const [claims, pods, volumes] = await Promise.all([
    client.list({ ...resources.persistentVolumeClaims, namespace }),
    client.list({ ...resources.pods, namespace }),
    client.list({ ...resources.persistentVolumes, namespace: '' }),
  ]);
  return findCopies(claims.items, pods.items, volumes.items);
}

async function readProblems(client: ApiClient): Promise<readonly Problem[]> {
  const record = await client.find(refIn(resources.configMaps, problemsOf([]).metadata));
  const lasting = record?.data?.problems?.split('\n') ?? [];
  return listedProblems('MetricsIncomplete', 'Addon monitoring', [
    ...explainCopies(await readCopies(client)),
    ...lasting.filter((line) => line !== ''),
  ]);
}

async function grafanaAccess({
  config,
  server,
  serving,
  observeNode,
  clock,
  signal,
}: ComponentContext): Promise<GrafanaAccess> {
  const { cluster, api } = config();
  const host = cluster.address ?? observeNode()?.addresses[0];
  if (serving.obstacle !== null || host === undefined)
    throw new AdminRefusal('unavailable', 'A credential for Grafana needs a quorum: see trivet status.');
  return {
    ...(await grantGrafana(clientOf(server), clock, signal)),
    cluster: cluster.name,
    host,
    isFloating: cluster.address !== undefined,
    port: api.port,
    path: queryPath,
    intervalSeconds: addonSettings(config(), 'monitoring').intervalSeconds,
  };
}

function clientOf(server: Server): ApiClient {
  return componentClient(server, `${ownName}/1`);
}
