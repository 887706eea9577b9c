/**
 * Pauses the cluster that waits for its turn. Even an idle cluster runs timers, and on two cores each of them
 * can delay a request of the measured cluster. This would decide its p99.
 */
import { setTimeout as sleep } from 'node:timers/promises';

/** The measured cluster was paused until now. In this time, it runs the timers that have become due. */
const wakeMilliseconds = 300;

/** Runs `work` while these processes are stopped. */
export async function whilePaused<Result>(
  pids: readonly number[],
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    await sleep(wakeMilliseconds);
    return await work();
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }
}
