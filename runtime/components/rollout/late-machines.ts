/**
 * Plans what follows when a machine reports after its turn has ended. It was probably without power or
 * network for a long time, so the rollout goes on as it would have after a short time. Pure.
 */

import { compareVersions } from '../../base/version-order.ts';
import { hasFailed, hasInstalled } from '../nodes/system-facts.ts';
import type { RolloutObservation } from './observation.ts';
import { planFallback } from './plan-fallback.ts';
import type { RolloutState } from './state.ts';
import { describeTurn, type Step } from './step.ts';
import { type Before, type Failure, inPhase, noFile, type Skip, type Turn } from './turn.ts';

/** A version that this many other machines with pods run has also proved that it works beside itself. */
const provingMachines = 2;

/** Returns null if no such machine has news. The step can end the turn of the next machine. */
export function planLateMachines(observation: RolloutObservation): Step | null {
  const { failures, skipped, returning } = observation.state;
  if (returning !== null) return null;
  for (const ending of [...failures, ...skipped]) {
    const step = planLateMachine(observation, ending);
    if (step !== null) return step;
  }
  return null;
}

function planLateMachine(observation: RolloutObservation, ending: Failure | Skip): Step | null {
  const { node, version } = ending;
  const { isOnline, system } = observation.machines.find(({ name }) => name === node) ?? {};
  if (!isOnline || system?.state !== 'good' || !givesWay(observation.state.turn, version)) return null;
  const state = without(observation.state, ending);
  if (system.version === version) {
    const before = baselineFor(observation, ending);
    const turn = inPhase({ node, version, file: noFile, patch: null, isByHand: false, before }, 'settle');
    return { state: { ...state, turn }, text: describeTurn(turn) };
  }
  if (ending.kind !== 'absent' && ending.kind !== 'notInstalled') return null;
  // A failure follows a restart, so it is fresh even if the stored entry does not say so.
  const isFresh = ending.isFresh || observation.state.failures.some((one) => one === ending);
  if (isFresh && hasFailed(system, version))
    return planFallback(state, { node, version, isByHand: false }, system.fallback);
  // The facts of an armed slot may be from before the machine's restart.
  const isArmed = hasInstalled(system, version) && system.arming !== 'staged';
  return ending.kind === 'absent' && !isArmed
    ? { state, text: `${node} is back, and gets another turn.` }
    : null;
}

function givesWay(turn: Turn | null, version: string): boolean {
  if (turn === null) return true;
  return !turn.isByHand && turn.version === version && (turn.phase === 'install' || turn.phase === 'drain');
}

function without(state: RolloutState, ending: Failure | Skip): RolloutState {
  const isRequested = ending.kind === 'absent' && ending.wasRequested && !state.paused;
  return {
    ...state,
    failures: state.failures.filter((one) => one !== ending),
    skipped: state.skipped.filter((one) => one !== ending),
    startedByOperator: state.startedByOperator || isRequested,
  };
}

/** A baseline can be months old. It must not undo a version with which the site has gone on since. */
function baselineFor({ state, machines }: RolloutObservation, ending: Failure | Skip): Before {
  if (ending.kind !== 'absent') return 'unknown';
  const updated = machines.filter(
    ({ name, isWitness, system }) =>
      name !== ending.node &&
      !isWitness &&
      system !== null &&
      compareVersions(system.version, ending.version) >= 0,
  );
  const isOutdated = state.skipped.includes(ending) && updated.length >= provingMachines;
  return isOutdated ? 'unknown' : ending.before;
}

/** Whether the rollout goes on with this entry's version when its machine returns. */
export function isAwaited(
  { machines }: RolloutObservation,
  { kind, node, version }: Failure | Skip,
): boolean {
  return (
    kind === 'absent' &&
    machines.some(({ name }) => name === node) &&
    machines.every(({ system }) => system === null || compareVersions(system.version, version) <= 0)
  );
}
