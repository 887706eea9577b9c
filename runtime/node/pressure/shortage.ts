/**
 * Decides whether a node lacks memory or disk space, and how much an eviction must free to be useful. Pure.
 */
import { plentifulDiskBytes } from '../images/plentiful-disk.ts';
import type { Usefulness } from './choose-victim.ts';
import type { MachineState } from './machine-state.ts';

export interface Shortage extends Usefulness {
  readonly resource: 'memory' | 'pids' | 'ephemeral-storage';
  readonly message: string;
}

const mebibyte = 1024 ** 2;
const usefulBytes = 16 * mebibyte;
const leastFreeDisk = 0.1;
const leastFreeProcesses = 0.05;
const leastFreeInodes = 0.05;

export function memoryShortage({ availableMemoryBytes, leastMemoryBytes }: MachineState): Shortage | null {
  if (availableMemoryBytes >= leastMemoryBytes) return null;
  const message = `The node was low on resource: memory. Threshold quantity: ${mebibytes(leastMemoryBytes)}, available: ${mebibytes(availableMemoryBytes)}.`;
  return { resource: 'memory', message, leastBytes: usefulBytes, leastTotalBytes: 0 };
}

/** Here, `leastBytes` counts processes. Several pods can be the cause, each within its own limit. */
export function processShortage({
  processes: { used, max } = { used: 0, max: 0 },
}: MachineState): Shortage | null {
  if (max === 0 || used < max * (1 - leastFreeProcesses)) return null;
  const message = `The node was low on resource: pids. Pods have ${used} of ${max} processes and threads.`;
  return { resource: 'pids', message, leastBytes: max * leastFreeProcesses, leastTotalBytes: 0 };
}

export function diskShortage(state: MachineState): Shortage | null {
  const { usedDisk, freeInodes, diskBytes } = state;
  const missingBytes = Math.min(leastFreeDisk * diskBytes, plentifulDiskBytes) - (1 - usedDisk) * diskBytes;
  const resource = 'ephemeral-storage';
  const message = `The node was low on resource: ${resource}. ${Math.round((1 - usedDisk) * 100)} % of the disk and ${Math.round(freeInodes * 100)} % of its inodes are free.`;
  // In a volume, many empty files show only in the size of their directories.
  if (lacksInodes(state)) return { resource, message, leastBytes: mebibyte, leastTotalBytes: 0 };
  if (missingBytes <= 0) return null;
  return {
    resource,
    message,
    leastBytes: Math.max(usefulBytes, missingBytes / 10),
    leastTotalBytes: missingBytes,
  };
}

export function lacksInodes({ freeInodes }: MachineState): boolean {
  return freeInodes < leastFreeInodes;
}

export function mebibytes(bytes: number): string {
  return `${Math.round(bytes / 1024 ** 2)}Mi`;
}
