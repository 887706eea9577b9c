/** Reads the use of memory and processes from /proc and from cgroups v2. Missing values count as 0. */
import { readOrEmpty } from '../../../base/files/optional-files.ts';

/** Returns '' if the file cannot be read. */
export type ReadText = (file: string) => string;

export const readKernelFile: ReadText = (file) => readOrEmpty(file, 'latin1');

export interface GroupMemory {
  /** Infinity if there is no limit. */
  readonly limitBytes: number;
  /** Processes, their memory in the kernel, files in tmpfs, and mapped files in use, such as programs. */
  readonly workingBytes: number;
}

/** Returns null if the cgroup does not exist. */
export function readGroupMemory(group: string, read = readKernelFile): GroupMemory | null {
  const stat = read(`/sys/fs/cgroup${group}/memory.stat`);
  if (stat === '') return null;
  const of = (name: string): number => numberAfter(`\n${name} `, stat);
  const cachedBytes = of('active_file') + of('inactive_file') + of('slab_reclaimable');
  const heldBytes = Math.max(0, readGroupNumber(group, 'memory.current', read) - cachedBytes);
  return {
    limitBytes: readGroupNumber(group, 'memory.max', read) || Number.POSITIVE_INFINITY,
    workingBytes: heldBytes + Math.min(of('active_file'), of('file_mapped')),
  };
}

export function readGroupNumber(group: string, file: string, read = readKernelFile): number {
  return Number(read(`/sys/fs/cgroup${group}/${file}`)) || 0;
}

/** With more available memory, the pages on the processors' lists change no decision. */
const exactBelowBytes = 4 * 1024 ** 3;
/** The smallest size of a page. */
const pageBytes = 4096;

/**
 * Freed pages first go to lists of each processor, which `MemAvailable` leaves out. They are added here.
 * Otherwise, memory would still seem short after a large pod has ended.
 */
export function readAvailableMemory(read = readKernelFile): number {
  const bytes = numberAfter('MemAvailable:', read('/proc/meminfo')) * 1024;
  if (bytes > exactBelowBytes) return bytes;
  const lists = read('/proc/zoneinfo').matchAll(/ count: +(\d+)/g);
  return [...lists].reduce((sum, [, pages]) => sum + Number(pages) * pageBytes, bytes);
}

function numberAfter(label: string, text: string): number {
  const start = text.indexOf(label);
  return start < 0 ? 0 : Number.parseInt(text.slice(start + label.length), 10);
}
