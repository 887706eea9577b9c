/** The times of floating addresses. They grow with the datastore's, which slow machines raise. Pure. */

/** Services work while the agent restarts, but the API does not. */
export type Group = 'services' | 'api';

/** Waiting is counted in ticks, so that a node does not mistake its own stall for the silence of another. */
export interface Timing {
  readonly tickMilliseconds: number;
  /** After this many ticks, the holder's next announcement is late. */
  readonly lateTicks: number;
  /** How long the datastore may take to answer. */
  readonly patienceTicks: number;
  /** How long the kernel keeps an address without the helper. */
  readonly lifetimeSeconds: number;
  readonly leaseSeconds: number;
  /** How long the helper keeps an address without the agent. */
  readonly permitSeconds: number;
}

const usualElectionMilliseconds = 500;
/** The helper announces each address at this interval. */
export const announceMilliseconds = 1_000;

export function timingOf(group: Group, electionMilliseconds: number): Timing {
  const scale = Math.max(1, electionMilliseconds / usualElectionMilliseconds);
  const tickMilliseconds = 250 * Math.min(scale, 2);
  const leaseSeconds = Math.ceil((group === 'api' ? 5 : 15) * scale);
  return {
    tickMilliseconds,
    lateTicks: Math.ceil(announceMilliseconds / tickMilliseconds) + 1,
    patienceTicks: Math.ceil(4 * scale),
    lifetimeSeconds: Math.ceil(3 * scale),
    leaseSeconds,
    permitSeconds: group === 'api' ? leaseSeconds : 4 * leaseSeconds,
  };
}
