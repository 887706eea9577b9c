/** Starts everything that keeps pods from taking the node's memory, processes and disk. */
import type { MemoryCeilings } from './memory-ceilings.ts';
import { type RelieveNodeOptions, relieveNode } from './relieve-node.ts';
import { type UseReports, useReports } from './resource-use.ts';

/** @param ceilings null on a machine without cgroups v2 */
export function guardNode(ceilings: MemoryCeilings | null, options: RelieveNodeOptions): UseReports {
  let round = new AbortController();
  const hurry = (): void => round.abort();
  options.signal.addEventListener('abort', hurry, { once: true });
  void ceilings?.run(hurry);
  void relieveNode(options, () => {
    round = new AbortController();
    return round.signal;
  });
  return useReports(options);
}
