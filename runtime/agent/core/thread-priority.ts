/**
 * Gives the core thread a higher priority than the rest of the agent, so that heartbeats are sent in time on
 * a busy machine. On Linux each thread has its own priority: `setPriority` also accepts the ID of a thread. A
 * new thread inherits the priority of the thread that starts it.
 */
import { readlinkSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';

export const coreNiceness = -5;
/** For the threads that the core starts, so that they do not take processor time from it. */
export const ordinaryNiceness = 0;

/** Applies to the calling thread. Without permission nothing changes. */
export function setNiceness(niceness: number): void {
  try {
    const [, thread] = /\/task\/(\d+)$/.exec(readlinkSync('/proc/thread-self')) ?? [];
    if (thread !== undefined) os.setPriority(Number(thread), niceness);
  } catch {
    // Raising the priority needs CAP_SYS_NICE or a suitable limit (LimitNICE= in the unit).
  }
}
