/** Measures what clusters cost while nobody uses them. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ComparedClusters } from './compared-cluster.ts';
import type { ComparedRow } from './comparison-table.ts';
import { megabytesOf, processorUseOf, writtenBytesOf } from './process-use.ts';

/**
 * Within this time, both return the memory of their start, and move its writes out of their logs. An agent
 * without a container engine also stops checking every second whether it is ready. A real node stops as
 * soon as it is.
 */
const settledMilliseconds = 610_000;
const dayMilliseconds = 86_400_000;

/** Measures both at the same time. Each figure is the average of a node. */
export async function compareAtRest(clusters: ComparedClusters, quick: boolean): Promise<ComparedRow[]> {
  const milliseconds = quick ? 20_000 : 120_000;
  await sleep(quick ? 10_000 : settledMilliseconds);
  const [ours, theirs] = await Promise.all(
    [clusters.ours, clusters.theirs].map(async ({ pids: byNode }) => {
      const pids = byNode.flat();
      const [before, written] = [processorUseOf(pids), writtenBytesOf(pids)];
      await sleep(milliseconds);
      return [
        ((processorUseOf(pids).milliseconds - before.milliseconds) / milliseconds) * 100,
        ((writtenBytesOf(pids) - written) / 1e6) * (dayMilliseconds / milliseconds),
        pids.reduce((sum, pid) => sum + megabytesOf(pid, 'VmRSS'), 0),
      ].map((figure) => ({ figure: figure / byNode.length }));
    }),
  );
  const rows = [
    { name: 'a node at rest: CPU', unit: '% of a core' },
    { name: 'a node at rest: disk writes', unit: 'MB a day' },
    { name: 'a node at rest: resident memory', unit: 'MB' },
  ] as const;
  return rows.map((row, index) => ({ ...row, ours: ours![index]!, theirs: theirs![index]! }));
}
