/**
 * Decides whether the endpoints on another machine are used. Probes tell whether its kernel answers, and the
 * leader tells whether its agent does. Pods need only the kernel, so the probes have priority. Pure.
 */

export interface ProbeState {
  /** Whether the machine has answered since this agent started. */
  readonly hasAnswered: boolean;
  /** The probes that were sent since the last answer. Some may still be under way. */
  unanswered: number;
  /** Whether a probe has failed while `unanswered` was at least `minUnanswered`. */
  isSilent: boolean;
}

/** With this many probes, a single lost packet has no effect. */
export const minUnanswered = 3;

/** @param isAgentOnline the leader's opinion; null without a leader */
export function isReachable(
  { hasAnswered, unanswered, isSilent }: ProbeState,
  isAgentOnline: boolean | null,
): boolean {
  // A machine that has never answered may run no containers, or a firewall may drop the probes.
  if (!hasAnswered) return isAgentOnline ?? !isSilent;
  // If the agent is missing too, a loss of power is likely: do not wait for the probes' time limit.
  return !isSilent && (isAgentOnline !== false || unanswered < minUnanswered);
}
