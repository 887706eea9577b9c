/**
 * A clock for time limits on child processes, mainly virtual machines. It does not count time in which these
 * processes waited for a processor. So they can do the same amount of work within a limit, whether the host
 * is idle or overloaded.
 */
import { namesIn, readOrEmpty } from '../../../../runtime/base/files/optional-files.ts';

/**
 * At least this fraction of the elapsed time always counts, so that a limit is eventually reached even on an
 * overloaded host.
 */
const minShare = 0.1;

export class OwnTime {
  #seconds = 0;
  #lookedAt = performance.now();
  #waited = readWaitingTimes();

  /**
   * Returns the seconds since this object was created, without the time spent waiting for a processor. Call
   * this every few seconds, because the waiting time of a program that has ended can no longer be read.
   */
  seconds(): number {
    const now = performance.now();
    const waited = readWaitingTimes();
    const passed = (now - this.#lookedAt) / 1000;
    this.#seconds += countedTime(passed, maxWait(this.#waited, waited));
    this.#lookedAt = now;
    this.#waited = waited;
    return this.#seconds;
  }
}

/** Returns the elapsed time minus the time in which programs waited for a processor. */
export function countedTime(passed: number, waited: number): number {
  return Math.max(minShare * passed, passed - waited);
}

/** Returns the longest time in seconds that one thread has waited for a processor between two readings. */
function maxWait(before: ReadonlyMap<string, number>, after: ReadonlyMap<string, number>): number {
  const waits = [...after].map(([thread, seconds]) => seconds - (before.get(thread) ?? seconds));
  return Math.max(0, ...waits);
}

/**
 * Returns for each thread of the started programs how many seconds it has waited for a processor since its
 * start (schedstat in proc(5)). A process that has ended, or a kernel without these files, adds nothing.
 */
function readWaitingTimes(): Map<string, number> {
  const found = new Map<string, number>();
  for (const child of ownChildren()) {
    for (const thread of namesIn(`/proc/${child}/task`)) {
      const nanoseconds = Number(readOrEmpty(`/proc/${child}/task/${thread}/schedstat`).split(' ')[1] ?? 0);
      found.set(thread, nanoseconds / 1e9);
    }
  }
  return found;
}

function ownChildren(): string[] {
  return namesIn('/proc/self/task').flatMap((thread) =>
    readOrEmpty(`/proc/self/task/${thread}/children`).split(/\s/).filter(Boolean),
  );
}
