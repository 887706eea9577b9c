/** Reports a table of tracked connections that fills, because the kernel drops packets once it is full. */
import { type Problem, problemOf, thisNode } from '../../base/problems/problem.ts';

/** Leaves time to react. A closed connection counts for two minutes, so a short burst is seen too. */
const warningShare = 0.75;

/** @param read returns '' for a missing file */
export function conntrackProblems(read: (file: string) => string): readonly Problem[] {
  const setting = (name: string) => Number(read(`/proc/sys/net/netfilter/nf_conntrack_${name}`));
  const limit = setting('max');
  if (limit === 0 || setting('count') < limit * warningShare) return [];
  return [
    problemOf(
      'ConntrackTableFilling',
      thisNode,
      `The kernel can track ${limit} connections, and at least ${warningShare * 100} % of that is in use. At the limit, it drops new connections. Let clients reuse their connections, or raise the sysctl net.netfilter.nf_conntrack_max.`,
    ),
  ];
}
