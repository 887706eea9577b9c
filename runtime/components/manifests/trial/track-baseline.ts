/**
 * Keeps the baseline up to date between two trials. A release often arrives just after a start, when all pods
 * are down for a while. So its trial needs a record of what worked before. Pure.
 */
import { type Baseline, baselineOf, findRegressions } from '../../problems/regressions.ts';
import type { TrialObservation } from './observation.ts';

/** For how long each subject has differed from the baseline. */
export type Differences = ReadonlyMap<string, number>;

/** A problem must last this long to count as broken before. */
const brokenSeconds = 60;
/** The same while a machine is away or on trial, because the update itself may be the cause. */
const disturbedSeconds = 1_800;
/** A program that keeps crashing is ready for moments. */
const repairedSeconds = 15;

export function trackBaseline(
  before: Baseline | null,
  differences: Differences,
  look: Pick<TrialObservation, 'findings' | 'elapsedSeconds' | 'ledSeconds'>,
  isDisturbed: boolean,
): { readonly baseline: Baseline | null; readonly differences: Differences } {
  const now = baselineOf(look.findings);
  if (before === null) {
    const isKnown = look.findings.length === 0 || (look.ledSeconds >= brokenSeconds && !isDisturbed);
    return { baseline: isKnown ? now : null, differences: new Map() };
  }
  const worse = new Set(findRegressions(before, look.findings).map(({ subject }) => subject));
  const baseline = new Map(Object.entries(before));
  const lasting = new Map<string, number>();
  for (const subject of Object.keys({ ...before, ...now })) {
    const severity = now[subject];
    if (severity === before[subject]) continue;
    const seconds = (differences.get(subject) ?? -look.elapsedSeconds) + look.elapsedSeconds;
    const worseSeconds = isDisturbed ? disturbedSeconds : brokenSeconds;
    if (seconds < (worse.has(subject) ? worseSeconds : repairedSeconds)) lasting.set(subject, seconds);
    else if (severity === undefined) baseline.delete(subject);
    else baseline.set(subject, severity);
  }
  return { baseline: Object.fromEntries(baseline), differences: lasting };
}
