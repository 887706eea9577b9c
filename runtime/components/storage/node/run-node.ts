/** Starts this node's work for replicated volumes. The devices keep running when it ends. */
import path from 'node:path';
import { mkdirSync, statfsSync } from '../../../base/host/files.ts';
import { randomFraction } from '../../../base/host/random.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import { repeat, retry } from '../../../base/repeat.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { recordOf, replicatedProvisioner } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { ConfigError } from '../../../kubernetes/node/container/config-error.ts';
import { Quorum } from '../../../kubernetes/node/local-copy/quorum.ts';
import type { RunningNode } from '../../../kubernetes/node/start-node.ts';
import { directoryForNewVolumes } from '../../../kubernetes/node/volumes/volume-data.ts';
import type { ComponentContext } from '../../component.ts';
import { storageCalls } from '../calls.ts';
import { neededAnnotation, planNeed } from '../growth.ts';
import { needsNewOffer, writeOffer } from '../offer.ts';
import { Comparer } from './compare-copies.ts';
import type { StorageNode } from './copy-actor.ts';
import { roomIn } from './free-space.ts';
import { serveHandler } from './handler-server.ts';
import { runDirectory, whyKernelWaits } from './kernel.ts';
import { Links } from './links.ts';
import { Records } from './records.ts';
import type { Replica } from './replica.ts';
import { Replicas } from './replicas.ts';

const lookMilliseconds = 1_000;
const choreMilliseconds = 5_000;
/** A card needs long for blocks that it cannot read. */
const checksumsMilliseconds = 300_000;

/** Resolves when the kernel and the node's network are ready; with null if the component has stopped. */
export async function runNode(
  context: ComponentContext,
  running: RunningNode,
  api: ApiClient,
): Promise<Replicas | null> {
  const { config, members, clock, log, signal } = context;
  mkdirSync(runDirectory, { recursive: true });
  const network = await running.network;
  if (!(await retry({ clock, signal, everyMilliseconds: lookMilliseconds }, () => !whyKernelWaits())))
    return null;
  const { nodeName: name, ask } = network;
  const { clusterId } = context.credentials();
  const pods = path.join(config().dataDirectory, 'pods');
  const quorum = new Quorum(context.serving, clock, signal);
  const client = quorum.guard(api);
  const informers = openInformers({ client, clock, random: randomFraction, log, signal });
  const volumes = informers.of(resources.persistentVolumes);
  const own = informers.of(resources.nodes, { fieldSelector: `metadata.name=${name}` });
  const links = new Links(network, client, clusterId);
  const node: StorageNode = {
    name,
    clusterId,
    directories: { pods, kubelet: config().containers.kubelet, run: runDirectory },
    records: new Records(client, volumes),
    links,
    ask,
    isOnline: members.isOnline,
    hasQuorum: () => !quorum.isLost,
    clock,
    log,
    signal,
  };
  const replicas = new Replicas(node, volumes, client);
  running.volumeDrivers.register(replicatedProvisioner, replicas);
  serveHandler(node, (minor) => replicas.withMinor(minor));
  const failure = 'a task for volumes has failed, and is repeated';
  const looks = { clock, log, signal, everyMilliseconds: lookMilliseconds, failure };
  const chores = { ...looks, everyMilliseconds: choreMilliseconds };
  void repeat(looks, async () => void (links.isReady || (await links.readKey())));
  void repeat(looks, () => {
    for (const replica of replicas.all()) replica.look();
  });
  void repeat(looks, async () => {
    await Promise.all(replicas.all().map((replica) => reportNeed(node, client, replica)));
  });
  void repeat(chores, () => replicas.tidy());
  void repeat(chores, () => links.filter());
  const comparer = new Comparer(node, async (other, volume, first, count) => {
    const limit = AbortSignal.any([signal, timeoutSignal(checksumsMilliseconds)]);
    const params = { volume, first, count };
    return (await storageCalls.send(context, other, 'replicas.checksums', params, limit)).checksums;
  });
  void repeat(chores, () => comparer.round(replicas.all()));
  void repeat(chores, async () => {
    await own.synced;
    const object = own.lister.byKey(name);
    const bytes = config().addons.storage?.enabled ? roomForCopies(pods) : null;
    if (object !== null && needsNewOffer(object, bytes)) await writeOffer(client, name, bytes);
  });
  return replicas;
}

function roomForCopies(pods: string): number {
  try {
    mkdirSync(pods, { recursive: true });
    return roomIn(directoryForNewVolumes(pods), pods);
  } catch (error) {
    if (error instanceof ConfigError) return 0;
    throw error;
  }
}

/** ext4 answers `statfs` from memory, so a frozen volume does not block the agent. */
async function reportNeed(node: StorageNode, client: ApiClient, { name, actor }: Replica): Promise<void> {
  const volume = node.records.known(name);
  const record = recordOf(volume);
  if (record?.writer !== node.name || record.fileSystemBytes < record.wantedBytes) return;
  if (!node.hasQuorum() || !actor.mount.isMounted()) return;
  const asked = Number(volume?.metadata.annotations?.[neededAnnotation] ?? '') || 0;
  const needed = planNeed(statfsSync(actor.mount.point), record.fileSystemBytes, asked);
  if (needed === asked) return;
  const body = { metadata: { annotations: { [neededAnnotation]: needed === 0 ? null : String(needed) } } };
  await client.patch(refIn(resources.persistentVolumes, { name }), { kind: 'merge', body });
}
