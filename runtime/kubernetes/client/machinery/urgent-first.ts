/**
 * Delays the less urgent controllers of a new leader while the pods of a lost machine are being replaced.
 * Starting all controllers takes twice as much processor time as replacing a pod. On a slow machine, the
 * new pods need that time.
 */
import { type Clock, pause } from '../../../base/clock.ts';

/** We assume that replacing a pod takes at most this many times as long as loading the agent's code. */
const replacementFactor = 5;
const maxMilliseconds = 60_000;

export interface UrgentFirstOptions {
  /** The members of the cluster; null while they are unknown. Default: always null. */
  readonly members?: () => readonly { readonly isOnline: boolean }[] | null;
  /** How long this machine took to load the agent's code, as a measure of its speed. Default: 0. */
  readonly loadMilliseconds?: number;
}

/**
 * Resolves when the other controllers may start, or when `signal` aborts. Call it when the urgent controllers
 * start. There is no delay unless a member is offline.
 */
export async function letUrgentGoFirst(
  { members, loadMilliseconds = 0 }: UrgentFirstOptions,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const isOneLost = members?.()?.some(({ isOnline }) => !isOnline) ?? false;
  if (!isOneLost || loadMilliseconds === 0) return;
  await pause(clock, Math.min(loadMilliseconds * replacementFactor, maxMilliseconds), signal);
}
