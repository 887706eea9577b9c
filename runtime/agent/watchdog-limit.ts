/** Decides how long an agent may be silent before it counts as hung instead of busy. Pure. */

/**
 * We assume that a single task takes at most this many times as long as the main thread took to load its code
 * (the load time). The load time is the first available measure of the machine's speed.
 */
const loadFactor = 20;

/**
 * Returns how long an agent on this machine must at least be silent before it may count as hung. Returns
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
 * systemd waits another `watchdogMilliseconds`. So the last sign must be sent at least `watchdogMilliseconds`
 * before the agent counts as hung.
 */
export function mayReportAlive({
  silentMilliseconds,
  watchdogMilliseconds,
  limitMilliseconds,
}: Silence): boolean {
  return silentMilliseconds + watchdogMilliseconds <= limitMilliseconds;
}
