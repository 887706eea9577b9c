/** Measures the memory and processor time of a node's programs, without those of its pods. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { processorUseOf } from '../api/process-use.ts';
import type { BenchNode } from './bench-node.ts';

const commandsOf = { Kubernetes: /trivet\.cjs|^\S*trivet\/helper |^kube|\/etcd /, engine: /^\S*containerd/ };
export type Group = keyof typeof commandsOf;

/** The proportional set size, in which a shared page counts only once. */
export function mebibytesOf(bench: BenchNode, group: Group): number {
  const sizes = processesOf(bench, group).map((pid) =>
    Number(/^Pss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]),
  );
  return sizes.reduce((sum, size) => sum + size, 0) / 1024;
}

/** Returns a function that tells the processor seconds since this call. */
export function processorMeter(bench: BenchNode, group: Group): () => number {
  const pids = processesOf(bench, group);
  const before = processorUseOf(pids).milliseconds;
  return () => (processorUseOf(pids).milliseconds - before) / 1000;
}

function processesOf({ node }: BenchNode, group: Group): readonly number[] {
  const networkOf = (pid: number): string => readlinkSync(`/proc/${pid}/ns/net`);
  const network = networkOf(node.host.pid);
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => {
      try {
        if (Number.isNaN(pid) || networkOf(pid) !== network) return false;
        const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
        return !command.startsWith('nsenter') && commandsOf[group].test(command);
      } catch {
        // The process has just ended.
        return false;
      }
    });
}
