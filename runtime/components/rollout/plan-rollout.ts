/**
 * Plans the update of a cluster: one machine after the other, the leader last. The next machine begins only
 * when the site works as well as before, and a version that fails on one machine is not tried on others.
 * Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { compareVersions } from '../../base/version-order.ts';
import type { TrialRequest } from '../manifests/state/verdicts.ts';
import { isAwaited, planLateMachines } from './late-machines.ts';
import { barredFor, beginTurn, fromFile, fromSource } from './next-turn.ts';
import { isRedundant, type RolloutMachine, type RolloutObservation } from './observation.ts';
import { beginReturn, planReturn } from './plan-return.ts';
import { planTurn } from './plan-turn.ts';
import { beginSecondRound, doubtedVersions, secondRoundRequest } from './second-round.ts';
import { isOvertaken, mayStillPass, undoRequest, verdictOn, withVerdicts } from './site-failures.ts';
import { findCopy, missedGoal, protocolOfMachine, withGoals } from './site-version.ts';
import { departureOf, type RolloutState } from './state.ts';
import { returnLimitMilliseconds, type Step } from './step.ts';
import { type Ending, type Failure, type Skip, type Turn, wholeSite } from './turn.ts';
import { explainLaggingWitness } from './witness-turn.ts';

export interface RolloutPlan extends Step {
  /** The node to cordon and drain; null for none. */
  readonly drain: string | null;
  /** The nodes to uncordon, so that they accept new pods again. */
  readonly uncordon: readonly string[];
  /** A request for the application's trial; null for none. */
  readonly request: TrialRequest | null;
}

export function planRollout(seen: RolloutObservation): RolloutPlan {
  const observation = { ...seen, state: withGoals({ ...seen, state: withVerdicts(seen) }) };
  const planned = planStep(observation);
  const step = { ...planned, state: withNotices({ ...observation, state: planned.state }) };
  const after = { ...observation, state: step.state };
  const next = departureOf(step.state);
  const isAway = next !== null && (next.phase === 'drain' || next.phase === 'restart');
  return {
    ...step,
    drain: next?.phase === 'drain' ? next.node : null,
    uncordon: seen.machines
      .filter(({ name, isCordoned }) => isCordoned && !(isAway && next.node === name))
      .map(({ name }) => name),
    request: undoRequest(after) ?? secondRoundRequest(after),
  };
}

function planStep(observation: RolloutObservation): Step {
  const { state, machines } = observation;
  const { turn, returning } = state;
  const late = planLateMachines(observation);
  if (late !== null) return late;
  if (turn !== null) {
    const step = planTurn(observation, turn);
    return (step.state === state && overtake(observation, turn)) || step;
  }
  if (returning !== null) return planReturn(observation, returning);
  if (state.retrying !== null) return { state, text: 'The application’s trial forgets the failed versions.' };
  // A return goes first, because an installation would overwrite the last good version.
  const steps = [beginReturn(observation), beginTurn(observation, machines), beginSecondRound(observation)];
  const acting = steps.find((step) => step !== null && step.state !== state);
  if (acting) return acting;
  const [waitingReturn, waitingTurn] = steps;
  const idle = waitingTurn ?? rest(observation);
  return { ...idle, text: waitingReturn?.text ?? idle.text };
}

/** Gives a settling machine a newer version, if an operator offers it or if the wait may not end. */
function overtake(observation: RolloutObservation, turn: Turn): Step | null {
  const { state, machines, verdicts, phaseMilliseconds } = observation;
  const own = machines.find(({ name }) => name === turn.node);
  if (turn.phase !== 'settle' || !own?.system) return null;
  const isStuck = phaseMilliseconds > returnLimitMilliseconds + observation.rules.settleMilliseconds;
  const outcome = verdictOn(verdicts, own.system)?.outcome;
  // A running trial may still need the other slot.
  const isOffered = outcome !== 'trial' && fromFile(observation, own) !== null;
  if (!isStuck && !isOffered && outcome !== 'postponed') return null;
  const step = beginTurn(observation, [own]);
  return step?.state === state ? null : step;
}

/** Ends the requests of an operator when no machine needs them any more. */
function rest(observation: RolloutObservation): Step {
  const { state, index, machines, withoutIndex } = observation;
  const absent = machines.find((machine) => fromFile(observation, machine) !== null);
  const awaited = [...state.failures, ...state.skipped].find(
    (one) => one.version === state.offered?.version && isAwaited(observation, one),
  );
  const isWaiting = index === null ? withoutIndex === undefined : index.paused;
  const isDoubted = doubtedVersions(state).some((version) => version === state.offered?.version);
  const isUndecided = state.offered !== null && mayStillPass(observation, state.offered);
  const next: RolloutState = {
    ...withoutOldProblems(observation),
    offered: absent || awaited || isDoubted || isUndecided ? state.offered : null,
    startedByOperator: state.startedByOperator && isWaiting,
  };
  const say = (text: string): Step => ({
    state: JSON.stringify(next) === JSON.stringify(state) ? state : next,
    text,
  });
  if (awaited)
    return say(`The update to version ${awaited.version} waits for ${awaited.node}. ${awaited.reason}`);
  if (absent)
    return say(`${absent.name} is offline, and gets version ${state.offered?.version} when it returns.`);
  const isHeld = isWaiting || withoutIndex || next.failures.length + next.skipped.length > 0;
  const lagging = isHeld ? null : explainLaggingWitness(machines);
  if (lagging !== null) return say(lagging);
  const [behind] = next.behind;
  if (behind) return say(`${behind.node} cannot get version ${behind.version} by itself. ${behind.reason}`);
  if (index === null) return say(withoutIndex ?? 'The update source has not been read yet.');
  return say(index.paused ? 'The publisher has paused all updates.' : 'No machine needs an update.');
}

/**
 * Forgets the problems of a version that all machines have passed, so that `status` does not show them for
 * ever.
 */
function withoutOldProblems(observation: RolloutObservation): RolloutState {
  const { state, machines } = observation;
  const isLacking = (version: string) =>
    machines.some(({ system }) => system !== null && compareVersions(system.version, version) < 0);
  const isOpen = (one: Failure | Skip): boolean =>
    one.node === wholeSite
      ? !isOvertaken(machines, one.version)
      : isLacking(one.version) || isAwaited(observation, one);
  const setbacks = state.setbacks.filter(({ version }) => !isOvertaken(machines, version));
  const doubts = state.doubts.filter(({ version }) => !isOvertaken(machines, version));
  const failures = state.failures.filter(isOpen);
  const stranded = state.stranded.filter(
    ({ node, version }) =>
      failures.some((one) => one.version === version) &&
      machines.some(({ name, system }) => name === node && system?.version === version),
  );
  return { ...state, failures, stranded, setbacks, doubts, skipped: state.skipped.filter(isOpen) };
}

/**
 * Finds what keeps a site behind until a person acts. `trivet status` shows it as problems. Returns the same
 * state if nothing changes.
 */
function withNotices(observation: RolloutObservation): RolloutState {
  const { state, machines, hasWindows, knownIndex, withoutIndex } = observation;
  const moving = departureOf(state)?.node;
  // While a machine restarts, the others can lack their copy for a moment.
  const behind =
    moving === undefined
      ? machines.flatMap((machine) => explainBehind(observation, machine) ?? [])
      : state.behind.filter(({ node }) => node !== moving);
  const isAutomatic = !!knownIndex && withoutIndex === undefined;
  const isAtRest = moving === undefined && !state.startedByOperator;
  const lacksWindow = !hasWindows && !isRedundant(machines) && (isAtRest ? isAutomatic : state.lacksWindow);
  const isSame = lacksWindow === state.lacksWindow && isDeepStrictEqual(behind, state.behind);
  return isSame ? state : { ...state, behind, lacksWindow };
}

function explainBehind(observation: RolloutObservation, machine: RolloutMachine): Ending | null {
  const { state, machines } = observation;
  const { name: node, isOnline, system } = machine;
  if (system?.state !== 'good') return null;
  if (isOnline && (fromFile(observation, machine) ?? fromSource(observation, machine))) return null;
  const goal = isOnline ? missedGoal(state, machine) : null;
  if (goal !== null) {
    const copy = findCopy(observation, machine, goal);
    // A failed or skipped version has a problem of its own.
    const isReported = barredFor(state, node).includes(goal.version);
    return typeof copy === 'string' && !isReported ? { node, version: goal.version, reason: copy } : null;
  }
  const own = protocolOfMachine(machine);
  const newest = fromSource(observation, machine, Infinity)?.version;
  const isLast = machines.every((one) => one.system === null || protocolOfMachine(one) >= own);
  if (newest === undefined || !isLast || newest === fromSource(observation, machine, own + 1)?.version)
    return null;
  const reason = isOnline
    ? `It would skip a release of Trivet. Publish a version with protocol ${own + 1} too.`
    : 'It is offline, and the site waits for it before the next release of Trivet. Switch it on, or remove it.';
  return { node, version: newest, reason };
}
