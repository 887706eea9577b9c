/** Decides whether this machine runs containers, and starts the node agent if it does. */

import path from 'node:path';
import { existsSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { floatingAddresses } from '../../config/addons/address-pool.ts';
import { type Destination, readDestinations } from '../../config/blocked-destinations.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { type NodeObservation, quantitiesOf } from '../../kubernetes/controllers/nodes/node-object.ts';
import { readMaxProcesses } from '../../kubernetes/node/container/process-limits.ts';
import { readCpuLayout } from '../../kubernetes/node/cpus/reserved-cpus.ts';
import { CopyFiles } from '../../kubernetes/node/local-copy/copy-files.ts';
import type { NodeOptions, ObservedNode, RunningNode } from '../../kubernetes/node/start-node.ts';
import { diskWarnings, requestDisks, requestQuotas } from '../../machine/disks/request-disks.ts';
import { requestFirewallUpdate } from '../../machine/install/firewall/firewall-files.ts';
import { installPaths } from '../../machine/install/paths.ts';
import type { ComponentContext, NodeServices, RunningComponent } from '../component.ts';
import type { FollowedMembers } from '../nodes/members.ts';
import { unfitWarnings } from './unfit-nodes.ts';
import { whyNoContainers } from './why-no-containers.ts';

declare module '../component.ts' {
  interface UsableComponents {
    readonly containers: Containers;
  }
}

export interface Containers extends RunningComponent {
  /** Null if this machine runs no containers. */
  readonly node: RunningNode | null;
  /** Why no containers run now; '' if they do. */
  readonly problem: () => string;
}

export async function preload(config: LiveConfig): Promise<void> {
  if (whyNoContainers(config) !== null) return;
  await import('../../kubernetes/node/start-node.ts');
  await import('@grpc/grpc-js');
}

export async function start(context: ComponentContext): Promise<Containers> {
  const { config, log } = context;
  const why = whyNoContainers(config());
  if (why !== null) {
    log.info(`this node runs no containers: ${why}`);
    copyFilesOf(context, 'local-copy')
      .erase()
      .catch((error: unknown) => log.warn({ error: messageOf(error) }, 'the local copy could not be erased'));
    return { node: null, problem: () => why, clusterProblems: () => readProblems(context) };
  }
  const { startNode } = await import('../../kubernetes/node/start-node.ts');
  const pass = (request: typeof requestDisks): void => {
    try {
      request(config().node);
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'the settings for disks could not be saved');
    }
  };
  pass(requestDisks);
  pass(requestQuotas);
  context.configChanges.listen(() => pass(requestQuotas), context.signal);
  // The engine's unit switches forwarding on. Only an image has rules for that from its boot.
  if (existsSync(installPaths.record) && !existsSync(config().containers.request))
    await (await context.use('forwarding')).closed;
  const node = startNode(nodeOptionsOf(context));
  return {
    node,
    problem: node.problem,
    problems: () => [
      ...node.problems(),
      ...listedProblems('ExtraDiskFault', thisNode, diskWarnings(config().node)),
    ],
    stop: node.stop,
  };
}

async function readProblems({ client }: ComponentContext): Promise<readonly Problem[]> {
  return unfitWarnings((await client.list({ ...resources.nodes, namespace: '' })).items).map((text) =>
    problemOf('NoNodeForContainers', 'Cluster', text),
  );
}

function nodeOptionsOf(context: ComponentContext): NodeOptions {
  const { config, members } = context;
  const { containers, dataDirectory } = config();
  return {
    ...context,
    onChange: context.reportNode,
    onBlocked: requestFirewallUpdate,
    observe: () => nodeOf(context.observeNode()),
    registries: () => config().registries,
    timeZone: () => config().node.timeZone,
    blocked: () => blockedOf(config()),
    floating: () => floatingAddresses(config()),
    proxyHealthAddress: config().node.proxyHealthAddress ?? '127.0.0.1',
    managementPorts: [config().api.port, config().peers.port],
    localCopy: {
      files: copyFilesOf(context, 'local-copy'),
      isWanted: () => isCopyWanted(config().localCopy, members.ownRole()),
    },
    allowedSysctls: config().node.allowedSysctls ?? [],
    paths: {
      ...containers,
      pods: path.join(dataDirectory, 'pods'),
      registries: path.join(path.dirname(containers.network), 'registries'),
    },
    machine: {
      memoryBytes: os.totalmem(),
      maxProcesses: readMaxProcesses(os.totalmem()),
      cpuLayout: readCpuLayout(),
      hasUnifiedGroups: existsSync('/sys/fs/cgroup/cgroup.controllers'),
    },
  };
}

function blockedOf({ blockedForPods, peers, cluster, addons }: LiveConfig): readonly Destination[] {
  const floating = floatingAddresses({ cluster, addons }).pool.concat(cluster.address ?? []);
  const all = blockedForPods.flatMap((entry) => readDestinations(entry, peers.port) ?? []);
  return all.map((one) => (one.hosts === 'nodes' ? { ...one, floating } : one));
}

/** Returns the encrypted files in this folder of the data directory. */
export function copyFilesOf({ config, credentials }: NodeServices, folder: string): CopyFiles {
  const { clusterId, privateKey } = credentials();
  return new CopyFiles(path.join(config().dataDirectory, folder), `${clusterId} ${privateKey}`);
}

/** Returns null if the answer depends on a role that is unknown now. */
export function isCopyWanted(
  setting: LiveConfig['localCopy'],
  role: ReturnType<FollowedMembers['ownRole']>,
): boolean | null {
  if (setting === 'off' || role === 'refused') return false;
  if (setting === 'all') return true;
  return role === null ? null : role === 'voter';
}

function nodeOf(observation: NodeObservation | null): ObservedNode | null {
  if (observation === null) return null;
  const { name, addresses, bootId, capacity, allocatable = capacity } = observation;
  return { name, addresses, bootId, allocatable: quantitiesOf(allocatable) };
}
