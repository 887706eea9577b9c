/** Reads how much memory and disk space is free on this machine. */
import { readFileSync, statfsSync } from 'node:fs';

export interface MachineState {
  /**
   * The available memory of the machine. If the parent cgroup of all pods is nearly full, this is the memory
   * available in that cgroup instead.
   */
  readonly availableMemoryBytes: number;
  /** If `availableMemoryBytes` is lower than this, a pod is evicted. */
  readonly leastMemoryBytes: number;
  /** The fraction of the disk that is in use, from 0 to 1. */
  readonly usedDisk: number;
  /**
   * The fraction of the disk's inodes that are free, from 0 to 1. The value is 1 for file systems without a
   * fixed number of inodes.
   */
  readonly freeInodes: number;
  readonly diskBytes: number;
}

const mebibyte = 1024 ** 2;
const leastMemoryBytes = 100 * mebibyte;
/**
 * In the cgroup of all pods, `leastMemoryBytes` is at most this fraction of the cgroup's memory. On small
 * machines, 100 MiB would be too much.
 */
const leastMemoryShare = 0.05;
const podsGroup = '/sys/fs/cgroup/kubepods';

/** @param directory a directory on the disk that containers use */
export function readMachineState(directory: string): MachineState {
  const { blocks, bavail, bsize, files, ffree } = statfsSync(directory);
  const available = numberIn('/proc/meminfo', /^MemAvailable:\s+(\d+)/m) * 1024;
  const limit = numberIn(`${podsGroup}/memory.max`, /^(\d+)/);
  const inPods =
    limit -
    numberIn(`${podsGroup}/memory.current`, /^(\d+)/) +
    numberIn(`${podsGroup}/memory.stat`, /^inactive_file (\d+)/m);
  const arePodsShort = limit > 0 && inPods < Math.min(leastMemoryBytes, limit * leastMemoryShare);
  return {
    availableMemoryBytes: arePodsShort ? inPods : available,
    leastMemoryBytes: arePodsShort ? Math.min(leastMemoryBytes, limit * leastMemoryShare) : leastMemoryBytes,
    usedDisk: 1 - bavail / blocks,
    freeInodes: files === 0 ? 1 : ffree / files,
    diskBytes: blocks * bsize,
  };
}

/** Returns 0 if the file or the number is missing. */
function numberIn(file: string, pattern: RegExp): number {
  try {
    return Number(pattern.exec(readFileSync(file, 'utf8'))?.[1] ?? 0);
  } catch {
    return 0;
  }
}
