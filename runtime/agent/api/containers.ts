/** Decides whether this machine runs containers, and starts the node agent if it does. */
import { existsSync, statfsSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import type { Config } from '../../config/schema.ts';
import type { Clock } from '../../controllers/machinery/clock.ts';
import type { Log } from '../../logging/log.ts';
import type { Members } from '../../network/members.ts';
import { readMaxProcesses } from '../../node/container/process-limits.ts';
import { type ObservedNode, type RunningNode, startNode } from '../../node/start-node.ts';

const megabyte = 1_000_000;
/** With less memory or disk, there would not be enough for the datastore, the API and the pods together. */
const leastMemoryMegabytes = 400;
const leastDiskMegabytes = 1_000;

export interface ContainersOptions {
  readonly config: Pick<Config, 'node' | 'containers' | 'dataDirectory'>;
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly observe: () => ObservedNode | null;
  /** Called when the status of the Node should be reported again. */
  readonly onChange: () => void;
  readonly members: Members;
  readonly ranges: () => ClusterRanges;
  readonly registries: () => Config['registries'];
  /** The IDs of the keys whose service account tokens the API accepts. */
  readonly tokenKeyIds: () => readonly string[];
  readonly clock: Clock;
  readonly log: Log;
}

export interface Containers {
  /** Null if this machine runs no containers. */
  readonly node: RunningNode | null;
  /** Why no containers run now; '' if they do. */
  readonly problem: () => string;
}

export function openContainers({ config, ...options }: ContainersOptions): Containers {
  const why = whyNot(config);
  if (why !== null) {
    options.log.info(`this node runs no containers: ${why}`);
    return { node: null, problem: () => why };
  }
  const { containers, dataDirectory } = config;
  const node = startNode({
    ...options,
    allowedSysctls: config.node.allowedSysctls ?? [],
    places: {
      ...containers,
      pods: path.join(dataDirectory, 'pods'),
      registries: path.join(path.dirname(containers.network), 'registries'),
    },
    machine: {
      memoryBytes: os.totalmem(),
      maxProcesses: readMaxProcesses(os.totalmem()),
      hasUnifiedGroups: existsSync('/sys/fs/cgroup/cgroup.controllers'),
    },
  });
  return { node, problem: node.problem };
}

/** Returns the reason why this machine cannot run containers; null if it can. */
function whyNot({ node, containers, dataDirectory }: ContainersOptions['config']): string | null {
  if (node.containers === 'off') return 'they are switched off (node.containers)';
  if (!existsSync(containers.images)) return 'this system has no container engine';
  const memory = Math.floor(os.totalmem() / megabyte);
  if (memory < leastMemoryMegabytes)
    return `the machine has ${memory} MB of memory, and containers need ${leastMemoryMegabytes} MB`;
  const { blocks, bsize } = statfsSync(dataDirectory);
  const disk = Math.floor((blocks * bsize) / megabyte);
  if (disk < leastDiskMegabytes)
    return `the data partition has ${disk} MB, and containers need ${leastDiskMegabytes} MB`;
  return null;
}
