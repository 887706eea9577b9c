/** Reads how much memory and disk space is free on this machine. */
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import { type ReadText, readAvailableMemory, readGroupMemory, readGroupNumber } from './kernel-files.ts';

export interface MachineState {
  /**
   * The available memory of the machine. If the parent cgroup of all pods is nearly full, this is the memory
   * available in that cgroup instead.
   */
  readonly availableMemoryBytes: number;
  /** If `availableMemoryBytes` is lower than this, a pod is evicted. */
  readonly minMemoryBytes: number;
  /** The fraction of the disk that is in use, from 0 to 1. */
  readonly usedDisk: number;
  /**
   * The fraction of the disk's inodes that are free, from 0 to 1. The value is 1 for file systems without a
   * fixed number of inodes.
   */
  readonly freeInodes: number;
  readonly diskBytes: number;
  /** The processes and threads of all pods. `max` is 0 if they have no limit. */
  readonly processes?: { readonly used: number; readonly max: number };
}

const mebibyte = 1024 ** 2;
const minMemoryBytes = 100 * mebibyte;
/**
 * In the cgroup of all pods, `minMemoryBytes` is at most this fraction of the cgroup's memory. On small
 * machines, 100 MiB would be too much.
 */
const minMemoryShare = 0.05;
/**
 * The available memory that pods may take only slowly, because it caches the system's programs. These have
 * mapped about 90 MiB. With 75 MiB, an emulated machine stalls.
 */
const systemCacheBytes = 128 * mebibyte;
const podsGroup = '/kubepods';

/** @param directory a directory on the disk that containers use */
export function readMachineState(directory: string, read?: ReadText): MachineState {
  const { sizeBytes, freeBytes, freeInodes } = readDiskSpace(directory);
  const pods = readPodsMemory(read);
  const arePodsShort = pods.availableBytes < pods.minBytes;
  const maxProcesses = readGroupNumber(podsGroup, 'pids.max', read);
  return {
    availableMemoryBytes: arePodsShort ? pods.availableBytes : readAvailableMemory(read),
    minMemoryBytes: arePodsShort ? pods.minBytes : minMemoryBytes,
    usedDisk: 1 - freeBytes / sizeBytes,
    freeInodes,
    diskBytes: sizeBytes,
    processes: { used: readGroupNumber(podsGroup, 'pids.current', read), max: maxProcesses },
  };
}

/** Returns how many bytes the pods may still take before the system or the cgroup of all pods runs out. */
export function readHeadroom(read?: ReadText): number {
  const pods = readPodsMemory(read);
  return Math.min(readAvailableMemory(read) - systemCacheBytes, pods.availableBytes - 0.9 * pods.minBytes);
}

function readPodsMemory(read?: ReadText): { readonly availableBytes: number; readonly minBytes: number } {
  const { limitBytes = Number.POSITIVE_INFINITY, workingBytes = 0 } = readGroupMemory(podsGroup, read) ?? {};
  return {
    availableBytes: limitBytes - workingBytes,
    minBytes: Math.min(minMemoryBytes, limitBytes * minMemoryShare),
  };
}
