/** Measures the resources of this machine, and computes the part of them that pods may request. */
import path from 'node:path';
import { existsSync, readdirSync, readFileSync, statfsSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';
import type { NodeSettings } from '../../config/node-schema.ts';
import { canonicalQuantity } from '../../kubernetes/api/schemas/quantity.ts';
import type { NodeCapacity } from '../../kubernetes/controllers/nodes/node-object.ts';
import { bytesOf, milliOf } from '../../kubernetes/node/container/resources.ts';
import { type CpuLayout, readCpuLayout } from '../../kubernetes/node/cpus/reserved-cpus.ts';

/** As in a kubelet's default configuration. */
const defaultMaxPods = 110;
/** By default, these amounts are reserved for the system, so that pods cannot starve the datastore. */
const defaultReserve = { cpus: 0.1, memoryBytes: 200 * 1024 * 1024, diskShare: 0.1 };

/** @param dataDirectory a directory on the disk that containers use */
export function measureCapacity(
  dataDirectory: string,
  { maxPods = defaultMaxPods, witness }: NodeSettings,
): NodeCapacity {
  const { blocks, bsize } = statfsSync(dataDirectory);
  return {
    cpus: readCpuLayout()?.all.length ?? os.availableParallelism(),
    memoryBytes: os.totalmem(),
    storageBytes: blocks * bsize,
    pods: witness ? 0 : maxPods,
    hugePageBytes: readHugePages('/sys/kernel/mm/hugepages'),
  };
}

/** Returns the bytes of each size of pages that the machine has, by names such as `hugepages-2Mi`. */
export function readHugePages(directory: string): Readonly<Record<string, number>> {
  const entries = (existsSync(directory) ? readdirSync(directory) : []).flatMap((name) => {
    const kibibytes = Number(/\d+/.exec(name)?.[0]);
    const count = Number(readFileSync(path.join(directory, name, 'nr_hugepages'), 'utf8'));
    return count > 0 ? [[`hugepages-${canonicalQuantity(`${kibibytes}Ki`)}`, count * kibibytes * 1024]] : [];
  });
  return Object.fromEntries(entries);
}

/**
 * Subtracts the reserves. A reserve that leaves nothing is replaced by the default, with a warning, because
 * one recipe serves machines of different sizes. Pure.
 */
export function planAllocatable(
  capacity: NodeCapacity,
  { reserved = {}, witness }: NodeSettings,
  layout: CpuLayout | null = null,
): { readonly allocatable: NodeCapacity; readonly warnings: readonly string[] } {
  const warnings: string[] = [];
  const subtract = (field: keyof typeof reserved, total: number, usual: number): number => {
    const written = reserved[field]?.toString();
    if (written !== undefined && !witness) {
      const left = total - (field === 'cpu' ? milliOf(written) / 1000 : bytesOf(written));
      if (left > 0) return left;
      warnings.push(
        `node.reserved.${field} is ${written}, which leaves nothing for pods, so the default is used: set a smaller value.`,
      );
    }
    return Math.max(0, total - usual);
  };
  const { cpus, memoryBytes, storageBytes, hugePageBytes = {} } = capacity;
  const hugeBytes = Object.values(hugePageBytes).reduce((sum, bytes) => sum + bytes, 0);
  // Pods may request only the CPUs that are not reserved, so that each Guaranteed pod that fits gets its own.
  const exclusive = layout?.cores.flat().length;
  if (exclusive === 0 && !witness)
    warnings.push(
      'kernel.reservedCpus covers all CPUs of this machine, so no pod gets CPUs alone: set a smaller value, or use a machine with more CPUs.',
    );
  const allocatable = {
    ...capacity,
    cpus: Math.min(subtract('cpu', cpus, defaultReserve.cpus), exclusive || cpus),
    memoryBytes: subtract('memory', memoryBytes - hugeBytes, defaultReserve.memoryBytes),
    storageBytes: subtract('storage', storageBytes, storageBytes * defaultReserve.diskShare),
  };
  return { allocatable, warnings };
}
