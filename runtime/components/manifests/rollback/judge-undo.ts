/** An undo has a verdict of its own: it is complete only when the earlier health is back. Pure. */

import type { ReleaseRecord, TrialState } from '../state/state.ts';
import { countedFindings, type TrialObservation } from '../trial/observation.ts';
import { enter } from '../trial/outcomes.ts';

/** The good release gets this long to become healthy again, before machines return to their other slot. */
const undoSeconds = 120;
/** The first observations can still describe the pods of the undone release. */
const stableSeconds = 3;
const maxNamed = 10;

export function awaitUndo(state: TrialState, undone: ReleaseRecord, look: TrialObservation): TrialState {
  const findings = countedFindings(state, state.good, look.findings);
  const waited = state.timers.waited + look.elapsedSeconds;
  const healthy = findings.length === 0 ? state.timers.healthy + look.elapsedSeconds : 0;
  if (healthy < stableSeconds && waited < undoSeconds) return { ...state, timers: { waited, healthy } };
  const unrepaired = findings.slice(0, maxNamed).map(({ subject, title }) => ({ subject, title }));
  const failures = state.failures.map((one) =>
    one.id === undone.id
      ? { ...one, spared: look.spared.slice(0, maxNamed), ...(one.outcome === 'undone' && { unrepaired }) }
      : one,
  );
  return enter({ ...state, failures }, null);
}

export function forgetRepaired(state: TrialState, { findings }: TrialObservation): TrialState {
  const broken = new Set(findings.map(({ subject }) => subject));
  const failures = state.failures.map((one) =>
    one.unrepaired
      ? { ...one, unrepaired: one.unrepaired.filter(({ subject }) => broken.has(subject) && !one.isOutdated) }
      : one,
  );
  return { ...state, failures };
}
