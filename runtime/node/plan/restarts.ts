/** Decides whether and when an ended container restarts. (pkg/kubelet/container) Pure. */
import type { ObservedContainer } from './observed.ts';

const firstBackOffMilliseconds = 10_000;
const longestBackOffMilliseconds = 300_000;
/** If a container runs for at least this long, its back-off is reset. */
const longRunMilliseconds = 600_000;

/** @param policy the restart policy of the pod, or `Always` for a sidecar */
export function mayRestart(policy: string, { exitCode }: Pick<ObservedContainer, 'exitCode'>): boolean {
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

/**
 * Returns the `shortRuns` value for the next run of an ended container: the number of consecutive short runs
 * before it.
 */
export function shortRunsBefore(ended: ObservedContainer): number {
  return ended.ranMs >= longRunMilliseconds ? 0 : ended.shortRuns + 1;
}

/** Returns the milliseconds until an ended container may restart. The first restart is immediate. */
export function backOffLeft(ended: ObservedContainer): number {
  return Math.max(0, backOffOf(shortRunsBefore(ended)) - ended.endedForMs);
}

/** Returns the back-off pause after the given number of consecutive short runs. */
export function backOffOf(shortRuns: number): number {
  if (shortRuns <= 1) return 0;
  return Math.min(firstBackOffMilliseconds * 2 ** (shortRuns - 2), longestBackOffMilliseconds);
}
