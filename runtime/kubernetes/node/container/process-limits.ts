/** Limits the processes of pods, so that a fork bomb leaves room for other pods and for the system. */

import { readOrEmpty } from '../../../base/files/optional-files.ts';
import type { PodGroup } from './pod-groups.ts';
import type { Machine } from './resources.ts';

const shareOfAllPods = 0.75;
const shareOfOnePod = 0.25;
/** By default, the kernel allows one thread for this much memory. */
const bytesPerThread = 128 * 1024;

/**
 * @param groups from the cgroup of all pods to that of one pod
 */
export function withProcessLimits(
  groups: readonly PodGroup[],
  { maxProcesses }: Machine,
): readonly PodGroup[] {
  if (maxProcesses === undefined) return groups;
  const limited = ({ path, settings }: PodGroup, share: number): PodGroup => ({
    path,
    settings: { ...settings, 'pids.max': String(Math.floor(maxProcesses * share)) },
  });
  return groups.map((group, index) => {
    if (index === 0) return limited(group, shareOfAllPods);
    return index === groups.length - 1 ? limited(group, shareOfOnePod) : group;
  });
}

/** Returns `Machine.maxProcesses`. */
export function readMaxProcesses(
  memoryBytes: number,
  read: (file: string) => string = readOrEmpty,
): number | undefined {
  if (!/\bpids\b/.test(read('/sys/fs/cgroup/cgroup.controllers'))) return undefined;
  const limitOf = (name: string) => Number(read(`/proc/sys/kernel/${name}`)) || memoryBytes / bytesPerThread;
  return Math.min(limitOf('threads-max'), limitOf('pid_max'));
}
