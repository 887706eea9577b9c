/**
 * Calculates the election timeout: how long a node waits for its leader before it stands for election. The
 * timeout depends on the speed of the disk, the machine and the network. The timeout must be longer than an
 * election, or each election would be interrupted by the next. Pure.
 */

export interface TimingMeasurements {
  /** The current timeout, in ticks. */
  readonly presentTicks: number;
  readonly tickMilliseconds: number;
  /** The configured timeout, which is also the minimum. */
  readonly configuredMilliseconds: number;
  /** Durations of recent syncs of this node's log. */
  readonly syncMilliseconds: readonly number[];
  /** How late recent ticks were. */
  readonly lateMilliseconds: readonly number[];
  /** Recent round trips of heartbeats, measured while this node was the leader. */
  readonly roundTripMilliseconds: readonly number[];
}

export const syncsPerElection = 3;
const maxMilliseconds = 10_000;
/**
 * If the timeout is longer than needed, each recalculation removes this fraction of the excess. The timeout
 * falls slowly, because a machine that was slow once may soon be slow again.
 */
const fallPerDecision = 0.1;

/**
 * Returns the new timeout in ticks. An election needs one sync on the candidate's disk and one on the
 * voter's; a third sync is added as a margin. Request and response take one round trip, which is counted
 * twice. The timeout also allows for late ticks on both nodes. The timeout rises at once and falls slowly.
 */
export function decideElectionTicks(measured: TimingMeasurements): number {
  const { presentTicks, tickMilliseconds, configuredMilliseconds } = measured;
  const needed =
    syncsPerElection * secondSlowest(measured.syncMilliseconds) +
    2 * secondSlowest(measured.roundTripMilliseconds) +
    2 * secondSlowest(measured.lateMilliseconds);
  const milliseconds = Math.max(configuredMilliseconds, Math.min(needed, maxMilliseconds));
  const target = Math.max(2, Math.round(milliseconds / tickMilliseconds));
  if (target >= presentTicks) return target;
  return presentTicks - Math.ceil((presentTicks - target) * fallPerDecision);
}

/**
 * Returns how long to wait for a new leader. An election begins after one to two timeouts. The result stays
 * well below the minute for which clients wait, so that they learn the reason of a failure.
 */
export function patienceForElection(minMilliseconds: number, electionMilliseconds: number): number {
  return Math.max(minMilliseconds, Math.min(3 * electionMilliseconds, 25_000));
}

/** The second slowest sample: a single slow sample says little about the disk or the network. */
function secondSlowest(samples: readonly number[]): number {
  return samples.toSorted((one, other) => other - one)[1] ?? 0;
}
