/** Starts the addon `monitoring`. Every node offers its programs, and one node looks after the copies. */
import { AdminRefusal } from '../../admin/server.ts';
import { addonImageReference } from '../../base/addon-images.ts';
import { type Problem, problemIf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { repeat, retry } from '../../base/repeat.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform, removalOf, type Write } from '../../kubernetes/client/writes.ts';
import { readRootImages } from '../../kubernetes/node/engine/root-images.ts';
import { explainMissingPrograms } from '../addons/missing-programs.ts';
import type { ComponentContext, NodeServices, RunningComponent, Server } from '../component.ts';
import { componentClient } from '../runner/rights.ts';
import { type Copy, explainCopies, findCopies } from './copies.ts';
import { grafanaObjects, grantGrafana } from './grafana-access.ts';
import { runHistory } from './history/run-history.ts';
import { type GrafanaAccess, methods } from './methods.ts';
import {
  copyNames,
  nameLabel,
  namespace,
  nodeLabel,
  noImage,
  ownName,
  portLabel,
  queryPath,
  queryPort,
} from './names.ts';
import {
  accessObjects,
  configMapOf,
  keySecretOf,
  problemsOf,
  refOf,
  serviceOf,
} from './objects/shared-objects.ts';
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

/** Removes the objects of the disabled addon. */
async function removeObjects(client: ApiClient, withData: boolean): Promise<void> {
  const data = [
    ...copyNames.map((name) => refIn(resources.persistentVolumeClaims, { namespace, name })),
    ...grafanaObjects.map(refOf),
  ];
  const refs = [
    ...copyNames.map((name) => refIn(resources.deployments, { namespace, name })),
    ...[serviceOf(''), configMapOf({}), problemsOf([]), keySecretOf(''), ...accessObjects].map(refOf),
    ...(withData ? data : []),
  ];
  for (const ref of refs) await perform(client, { kind: 'remove', ref });
  for (const { metadata } of (await client.list({ ...resources.nodes, namespace: '' })).items)
    if (metadata.labels?.[nodeLabel] !== undefined)
      await perform(client, labelWrite(metadata.name ?? '', null, null));
}

/** Returns the value for the label: the start of the image's digest, or `noImage`. */
function findImage(directory: string): string {
  const image = readRootImages(directory).images.find(
    ({ name }) => name === addonImageReference('monitoring'),
  );
  return image?.config.digest.replace('sha256:', '').slice(0, 12) ?? noImage;
}

/** @param port null if the node's port for metrics is closed */
async function labelNode(client: ApiClient, name: string, image: string, port: string | null): Promise<void> {
  const { labels = {} } = (await client.get(refIn(resources.nodes, { name }))).metadata;
  if (labels[nodeLabel] === image && (labels[portLabel] ?? null) === port) return;
  // `trivet install` updates a machine without a restart, so its copy would go on with the old programs.
  if (labels[nodeLabel] !== image) await removeOwnPods(client, name);
  await perform(client, labelWrite(name, image, port));
}

async function removeOwnPods(client: ApiClient, name: string): Promise<void> {
  const { items } = await client.list({
    ...resources.pods,
    namespace,
    fieldSelector: `spec.nodeName=${name}`,
  });
  for (const pod of items)
    if (pod.metadata.labels?.[nameLabel] === ownName) await perform(client, removalOf(resources.pods, pod));
}

function labelWrite(name: string, image: string | null, port: string | null): Write {
  const body = { metadata: { labels: { [nodeLabel]: image, [portLabel]: port } } };
  return { kind: 'patch', ref: refIn(resources.nodes, { name }), patch: { kind: 'merge', body } };
}
