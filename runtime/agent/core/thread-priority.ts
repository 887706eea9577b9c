/**
 * Gives the core thread a higher priority than the rest of the agent, so that heartbeats are sent in time on
 * a busy machine. On Linux each thread has its own priority: `setPriority` also accepts the ID of a thread. A
 * new thread inherits the priority of the thread that starts it.
 */
import { readlinkSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';

const coreNiceness = -5;
const ordinaryNiceness = 0;

/** Raises the priority of the calling thread. Without permission nothing changes. */
export function raisePriority(): void {
  setNiceness(coreNiceness);
}

/**
 * Resets the inherited priority of a thread that the core has started, so that the new thread does not take
 * processor time from the core.
 */
export function resetPriority(): void {
  setNiceness(ordinaryNiceness);
}

function setNiceness(niceness: number): void {
  try {
    const [, thread] = /\/task\/(\d+)$/.exec(readlinkSync('/proc/thread-self')) ?? [];
    if (thread !== undefined) os.setPriority(Number(thread), niceness);
  } catch {
    // Raising the priority needs CAP_SYS_NICE or a suitable limit (LimitNICE= in the unit).
  }
}
