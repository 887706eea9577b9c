/**
 * Calculates the time of day from the clocks of several nodes, because a single clock may say 1970 or 2099.
 * The result is used for dates that people and other programs read, such as those in the Kubernetes API.
 * Expiry within the cluster uses `ClusterClock` instead. Pure.
 */

/** Correct clocks differ by less than this. */
const noticeableMilliseconds = 60_000;
/** Long enough for an election and the new leader's answer. */
const recentMilliseconds = 30_000;
const dayMilliseconds = 86_400_000;

/**
 * Returns the median. If the number of clocks is even, the later of the two middle times is used, because a
 * clock with a dead battery starts in the past.
 * @param clocks the time on each machine's clock at the same moment, in milliseconds since 1970; at least one
 */
export function agreedTime(clocks: readonly number[]): number {
  return clocks.toSorted((a, b) => a - b)[Math.floor(clocks.length / 2)] as number;
}

/**
 * The milliseconds to add to a machine's clock to get the agreed time; 0 if the difference is too small to
 * matter.
 */
export function correctionOf(agreed: number, own: number): number {
  return Math.abs(agreed - own) > noticeableMilliseconds ? agreed - own : 0;
}

/** The agreed time and this machine's clock at the leader's last answer. */
export interface ToldTime {
  readonly agreed: number;
  readonly own: number;
}

/**
 * Returns the agreed time between two answers of the leader. A time server can set the machine's clock at any
 * moment, so the difference is calculated anew. Without recent answers, a clock that was right is trusted.
 * @param elapsedMilliseconds since the answer, on the monotonic clock
 */
export function timeSince(told: ToldTime, elapsedMilliseconds: number, own: number): number {
  if (elapsedMilliseconds > recentMilliseconds && correctionOf(told.agreed, told.own) === 0) return own;
  return own + correctionOf(Math.round(told.agreed + elapsedMilliseconds), own);
}

/** A warning for the operator; null if the clock is right. */
export function clockWarning(name: string, agreed: number, own: number): string | null {
  const correction = correctionOf(agreed, own);
  if (correction === 0) return null;
  const days = Math.abs(correction) / dayMilliseconds;
  const size =
    days >= 1 ? `${Math.round(days)} days` : `${Math.round(Math.abs(correction) / 60_000)} minutes`;
  const side = correction > 0 ? 'behind' : 'ahead of';
  return `${name}: its clock is ${size} ${side} that of most nodes. The cluster and its API use the time of most nodes: let this node reach a time server, or set its clock.`;
}
