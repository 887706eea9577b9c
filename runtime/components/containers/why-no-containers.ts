/** Decides whether this machine runs containers. */
import { minDiskMegabytes, minMemoryMegabytes } from '../../base/container-needs.ts';
import { existsSync, statfsSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';
import type { Config } from '../../config/schema.ts';

const megabyte = 1_000_000;

/** Returns the reason why this machine cannot run containers, or null. `unfit-nodes.ts` reads the words. */
export function whyNoContainers({ node, containers, dataDirectory }: Config): string | null {
  if (node.witness) return 'this machine is a witness (node.witness)';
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
