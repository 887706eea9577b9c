/** Counts the results of a probe, and decides when they change the state of a container. Pure. */
import type { Probe } from '../../api/schemas/generated/types/api-core-v1.ts';

export interface ProbeCount {
  readonly isPassing: boolean;
  /** The number of consecutive results that contradict `isPassing`. */
  readonly contrary: number;
}

export function countResult(
  { isPassing, contrary }: ProbeCount,
  hasPassed: boolean,
  { successThreshold = 1, failureThreshold = 3 }: Probe,
): ProbeCount {
  if (hasPassed === isPassing) return { isPassing, contrary: 0 };
  const threshold = hasPassed ? successThreshold : failureThreshold;
  const next = contrary + 1;
  return next >= threshold ? { isPassing: hasPassed, contrary: 0 } : { isPassing, contrary: next };
}
