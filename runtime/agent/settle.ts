/**
 * Frees the memory that the agent needed only for its start. V8 collects garbage only when a program
 * allocates memory, which an idle node hardly does. Without a forced collection, source texts and compiled
 * code would stay in memory for days.
 */
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * The pause before the first garbage collection, and the pause between the first and the second one. By the
 * second collection, a blank machine has usually formed its cluster.
 */
const delaysSeconds = [20, 180];

/**
 * Call it once in each thread after its start. It does nothing if Node does not expose its garbage collector
 * (see trivet.service).
 */
export async function settleAfterStart(): Promise<void> {
  for (const seconds of delaysSeconds) {
    // With `ref: false`, the timer does not keep a stopped agent from exiting.
    await sleep(seconds * 1000, undefined, { ref: false });
    // This kind of collection also frees compiled code that has not run recently.
    globalThis.gc?.({ type: 'major', flavor: 'last-resort', execution: 'sync' });
  }
}
