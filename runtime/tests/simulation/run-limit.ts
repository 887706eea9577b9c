/** A time limit for a child process that an overloaded or suspended host does not shorten. */
import { readFileSync } from 'node:fs';

const stepMilliseconds = 2_000;

/**
 * Calls `onLimit` when the process has run or slept for this long. Time in which it has waited for a
 * processor does not count. Returns a function that cancels the limit.
 */
export function limitRun(pid: number | undefined, milliseconds: number, onLimit: () => void): () => void {
  const waitedAtStart = waitedMilliseconds(pid);
  let passed = 0;
  const timer = setInterval(() => {
    passed += stepMilliseconds;
    if (passed - (waitedMilliseconds(pid) - waitedAtStart) < milliseconds) return;
    clearInterval(timer);
    onLimit();
  }, stepMilliseconds);
  return () => clearInterval(timer);
}

/** How long the main thread has waited for a processor (schedstat in proc(5)). 0 if this is not known. */
function waitedMilliseconds(pid: number | undefined): number {
  try {
    return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[1] ?? 0) / 1e6;
  } catch {
    return 0;
  }
}
