/** Decides how long an agent that does not answer counts as busy. After that time it counts as hung. Pure. */

/**
 * We assume that no single piece of work takes longer than this many times the load time of the main thread.
 * The load time is the first measurement that shows how fast the machine is.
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
 * systemd waits for another `watchdogMilliseconds`, and this time must be over when the limit is reached.
 */
export function mayReportAlive({
  silentMilliseconds,
  watchdogMilliseconds,
  limitMilliseconds,
}: Silence): boolean {
  return silentMilliseconds + watchdogMilliseconds <= limitMilliseconds;
}
