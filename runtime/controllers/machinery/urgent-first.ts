/**
 * Delays the less urgent controllers of a new leader while the pods of a lost machine are being replaced. On a
 * slow machine, starting all controllers takes longer than replacing these pods, and would delay them.
 */
import { type Clock, pause } from './clock.ts';

/** Replacing a pod takes about this many times as long as starting the urgent controllers. */
const replacementFactor = 20;
const longestMilliseconds = 60_000;

export interface UrgentStart {
  /** Resolves when the urgent controllers can work. */
  readonly synced: Promise<unknown>;
  /** The members of the cluster; null while they are unknown. */
  readonly members: readonly { readonly isOnline: boolean }[] | null;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Resolves when the other controllers may start, or when `signal` aborts. Call it when the urgent controllers
 * start. The delay follows the machine's speed, and there is none unless a member is offline.
 */
export async function letUrgentGoFirst({ synced, members, clock, signal }: UrgentStart): Promise<void> {
  if (signal.aborted) return;
  const startedMs = clock.now();
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  await Promise.race([synced, aborted]);
  if (members === null || members.every(({ isOnline }) => isOnline)) return;
  await pause(clock, Math.min((clock.now() - startedMs) * replacementFactor, longestMilliseconds), signal);
}
