/**
 * The load that a node measures and reports to the leader. The leader prefers fast machines that are not
 * overloaded when it decides which nodes vote.
 */
import * as z from 'zod';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { os } from '../../base/host/system.ts';

export const loadSchema = z.object({
  /**
   * The median duration of the last writes to the consensus log; null on a node that has written nothing
   * lately, such as a spare.
   */
  syncMilliseconds: z.number().min(0).nullable(),
  /** The one-minute load average, divided by the number of processors; 1 is fully busy. */
  processorLoad: z.number().min(0),
  /** The fraction of the memory that is available without swapping. */
  freeMemory: z.number().min(0).max(1),
});
export type Load = z.infer<typeof loadSchema>;

export function measureLoad(syncMilliseconds: readonly number[]): Load {
  const sorted = [...syncMilliseconds].sort((a, b) => a - b);
  const [minute = 0] = os.loadavg();
  return {
    syncMilliseconds: sorted[Math.floor(sorted.length / 2)] ?? null,
    processorLoad: minute / os.availableParallelism(),
    freeMemory: Math.min(1, readAvailableMemory() / os.totalmem()),
  };
}

/**
 * Returns MemAvailable (proc(5)): the memory that is available without swapping. If it cannot be read,
 * returns the free memory, which leaves out caches.
 */
export function readAvailableMemory(): number {
  const match = /^MemAvailable:\s+(\d+) kB$/m.exec(readOrEmpty('/proc/meminfo'));
  return match ? Number(match[1]) * 1024 : os.freemem();
}
