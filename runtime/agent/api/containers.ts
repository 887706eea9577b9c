/** Decides whether this machine runs containers, and starts the node agent if it does. */

import { existsSync, statfsSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { realClock } from '../../base/clock.ts';
import { minDiskMegabytes, minMemoryMegabytes } from '../../base/container-needs.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import { readDestinations } from '../../config/blocked-destinations.ts';
import type { Config } from '../../config/schema.ts';
import type { ApiServer } from '../../kubernetes/apiserver/http/api-server.ts';
import { type NodeObservation, quantitiesOf } from '../../kubernetes/controllers/nodes/node-object.ts';
import type { Member } from '../../kubernetes/controllers/nodes/watch-nodes.ts';
import { readMaxProcesses } from '../../kubernetes/node/container/process-limits.ts';
import { CopyFiles } from '../../kubernetes/node/local-copy/copy-files.ts';
import type { QuorumSource } from '../../kubernetes/node/local-copy/quorum.ts';
import { type ObservedNode, type RunningNode, startNode } from '../../kubernetes/node/start-node.ts';
import type { Credentials } from '../../peers/trust.ts';
import type { ApiSettings } from '../core/core-protocol.ts';
import type { FollowedMembers } from './members.ts';
import { observeMachine } from './node-observation.ts';

const megabyte = 1_000_000;

export interface ContainersOptions {
  readonly config: Pick<Config, 'node' | 'containers' | 'dataDirectory' | 'api' | 'peers'>;
  readonly serving: QuorumSource;
  readonly members: FollowedMembers;
  readonly credentials: () => Credentials;
  readonly settings: () => ApiSettings;
  readonly ranges: () => ClusterRanges;
  readonly log: Log;
}

export interface ContainersApi {
  readonly server: Pick<ApiServer, 'handleAs'>;
  /** Called when the status of the Node should be reported again. */
  readonly onChange: () => void;
  /** The IDs of the keys whose service account tokens the API accepts. */
  readonly tokenKeyIds: () => readonly string[];
}

export interface Containers {
  /** Null if this machine runs no containers. */
  readonly node: RunningNode | null;
  /** Why no containers run now; '' if they do. */
  readonly problem: () => string;
  /** Describes this machine for its Node. Null until the list of members has it. */
  readonly observe: () => NodeObservation | null;
  /** The members as the leader and this node's probes see them. Null while no leader answers. */
  readonly members: () => readonly Member[] | null;
  /** Gives the node agent its API. Without a quorum, a node may have none for a long time. */
  readonly connect: (api: ContainersApi) => void;
}

export function openContainers(options: ContainersOptions): Containers {
  const { config, members, credentials, log } = options;
  const connection = Promise.withResolvers<ContainersApi>();
  let api: ContainersApi | null = null;
  const why = whyNot(config);
  const problem = (): string => why ?? node?.problem() ?? '';
  const observe = (): NodeObservation | null => {
    const own = members.member(credentials().nodeId);
    if (own === null) return null;
    const services = {
      port: config.api.port,
      engineVersion: node?.engineVersion() ?? '',
      problem: problem(),
      devices: node?.devices() ?? {},
    };
    return observeMachine(own, config.dataDirectory, services, config.node);
  };
  if (why !== null) {
    log.info(`this node runs no containers: ${why}`);
    copyFilesOf(options)
      .erase()
      .catch((error: unknown) => log.warn({ error: messageOf(error) }, 'the local copy could not be erased'));
  }
  const later: ContainersApi = {
    server: { handleAs: async (...words) => (await connection.promise).server.handleAs(...words) },
    onChange: () => api?.onChange(),
    tokenKeyIds: () => api?.tokenKeyIds() ?? [],
  };
  const node: RunningNode | null = why === null ? start(options, later, observe) : null;
  const connect = (running: ContainersApi): void => {
    api = running;
    connection.resolve(running);
  };
  const probed = (member: Member): Member =>
    member.isOnline ? member : { ...member, isRestarting: node?.isRunning(member.name) ?? false };
  return { node, problem, observe, connect, members: () => members.known()?.map(probed) ?? null };
}

function start(options: ContainersOptions, api: ContainersApi, observe: Containers['observe']): RunningNode {
  const { config, serving, members, settings, ranges, log } = options;
  const { containers, dataDirectory } = config;
  return startNode({
    ...api,
    serving,
    members,
    ranges,
    observe: () => nodeOf(observe()),
    registries: () => settings().registries,
    blocked: () =>
      settings().blockedForPods?.flatMap((entry) => readDestinations(entry, config.peers.port) ?? []) ?? null,
    localCopy: {
      files: copyFilesOf(options),
      isWanted: () => isCopyWanted(settings().localCopy, members.ownRole()),
    },
    allowedSysctls: config.node.allowedSysctls ?? [],
    paths: {
      ...containers,
      pods: path.join(dataDirectory, 'pods'),
      registries: path.join(path.dirname(containers.network), 'registries'),
    },
    machine: {
      memoryBytes: os.totalmem(),
      maxProcesses: readMaxProcesses(os.totalmem()),
      hasUnifiedGroups: existsSync('/sys/fs/cgroup/cgroup.controllers'),
    },
    clock: { ...realClock, wallNow: members.nowMilliseconds },
    log,
  });
}

function copyFilesOf({ config, credentials }: ContainersOptions): CopyFiles {
  const { clusterId, privateKey } = credentials();
  return new CopyFiles(path.join(config.dataDirectory, 'local-copy'), `${clusterId} ${privateKey}`);
}

/** Returns null if the answer depends on a role that is unknown now. */
function isCopyWanted(
  setting: ApiSettings['localCopy'],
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

/** Returns the reason why this machine cannot run containers; null if it can. */
function whyNot({ node, containers, dataDirectory }: ContainersOptions['config']): string | null {
  if (node.containers === 'off') return 'they are switched off (node.containers)';
  if (!existsSync(containers.images)) return 'this system has no container engine';
  const memory = Math.floor(os.totalmem() / megabyte);
  if (memory < minMemoryMegabytes)
    return `the machine has ${memory} MB of memory, and containers need ${minMemoryMegabytes} MB`;
  const { blocks, bsize } = statfsSync(dataDirectory);
  const disk = Math.floor((blocks * bsize) / megabyte);
  if (disk < minDiskMegabytes)
    return `the data partition has ${disk} MB, and containers need ${minDiskMegabytes} MB`;
  return null;
}
