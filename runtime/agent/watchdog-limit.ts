/** Decides how long an agent may be silent before it counts as hung instead of busy. Pure. */

/**
 * We assume that a single task takes at most this multiple of the load time (the time in which the main
 * thread loads its code). The load time is the first available measure of the machine's speed.
 */
const loadFactor = 20;

/**
 * Returns the shortest time without an answer after which an agent may count as hung on this machine. Returns
 * 0 if systemd does not watch the agent.
 * @param loadMilliseconds the time since the process began
 */
export function minLimit(loadMilliseconds: number, watchdogMilliseconds: number): number {
  return watchdogMilliseconds === 0 ? 0 : Math.max(watchdogMilliseconds, loadFactor * loadMilliseconds);
}

export interface Silence {
  readonly silentMilliseconds: number;
  /** After this time without a sign of life, systemd restarts the agent. */
  readonly watchdogMilliseconds: number;
  readonly limitMilliseconds: number;
}

/**
 * Whether another thread may still send a sign of life for an agent that does not answer. After each sign,
 * systemd waits another `watchdogMilliseconds`. So the last sign must be sent at least that long before the
 * limit.
 */
export function mayReportAlive({
  silentMilliseconds,
  watchdogMilliseconds,
  limitMilliseconds,
}: Silence): boolean {
  return silentMilliseconds + watchdogMilliseconds <= limitMilliseconds;
}
