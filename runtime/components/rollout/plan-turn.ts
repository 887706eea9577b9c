/** Plans the next step in the update of one machine: install, drain, restart, settle. Pure. */

import { compareVersions } from '../../base/version-order.ts';
import { hasFailed, hasInstalled } from '../nodes/system-facts.ts';
import { findObstacle, type RolloutMachine, type RolloutObservation } from './observation.ts';
import { isHeldBack, planDeparture, recordBefore } from './plan-departure.ts';
import { planFallback, setbackMilliseconds, setbacksOf } from './plan-fallback.ts';
import { settle } from './plan-settle.ts';
import { siteFailureOf } from './site-failures.ts';
import type { RolloutState } from './state.ts';
import {
  absenceOf,
  describeTurn,
  endTurn,
  explainFailure,
  fail,
  returnLimitMilliseconds,
  type Step,
} from './step.ts';
import { inPhase, type Skip, type Turn, type TurnIn } from './turn.ts';

/** The rollout skips a machine that cannot install a version within this time. */
export const installLimitMilliseconds = 2 * 3_600_000;
/** A turn waits this long for the health of the site, and then goes on with an unknown baseline. */
const healthLimitMilliseconds = 120_000;

export function planTurn(observation: RolloutObservation, turn: Turn): Step {
  const { state, machines } = observation;
  const machine = machines.find(({ name }) => name === turn.node);
  if (machine === undefined) return endTurn(state, `${turn.node} is not a member any more.`);
  const followed = followSlots(state, turn, machine);
  if (followed !== null) return followed;
  switch (turn.phase) {
    case 'install':
      return cancel(observation, turn) ?? install(observation, turn, machine);
    case 'drain':
      return cancel(observation, turn) ?? drain(observation, turn);
    case 'restart':
      return restart(observation, turn, machine);
    case 'settle':
      return settle(observation, turn);
  }
}

/**
 * Returns the step that the machine's slots demand in any phase; null if they are as the phase expects. An
 * operator can start a version before its restart is due.
 */
function followSlots(state: RolloutState, turn: Turn, { system }: RolloutMachine): Step | null {
  if (system === null) return null;
  const order = compareVersions(system.version, turn.version);
  if (order === 0) {
    const phase = system.state === 'good' ? 'settle' : 'restart';
    return turn.phase === phase || turn.phase === 'settle' ? null : enter(state, turn, phase);
  }
  if ((turn.phase !== 'install' || turn.isFresh) && hasFailed(system, turn.version))
    return planFallback(state, turn, system.fallback);
  return order > 0 || turn.phase === 'settle'
    ? endTurn(state, `${turn.node} runs version ${system.version}.`)
    : null;
}

function cancel(observation: RolloutObservation, turn: Turn): Step | null {
  const objection = objectionTo(observation, turn);
  return objection === null
    ? null
    : endTurn(observation.state, `The update of ${turn.node} is cancelled. ${objection}`);
}

/** Why the version of the current turn must no longer start; null if the turn may continue. */
export function objectionTo(
  { index, state }: Pick<RolloutObservation, 'index' | 'state'>,
  { version, isByHand }: Turn,
): string | null {
  const { pin, offered } = state;
  const failure = siteFailureOf(state, version);
  if (failure !== undefined) return explainFailure(failure);
  if (isByHand) return null;
  if (index?.withdrawn.includes(version) && offered?.version !== version)
    return `The publisher has withdrawn version ${version}.`;
  const isAbovePin = pin !== null && compareVersions(version, pin) > 0;
  return isAbovePin ? `Version ${version} is above the pinned version ${pin}.` : null;
}

function install(observation: RolloutObservation, turn: TurnIn<'install'>, machine: RolloutMachine): Step {
  const { state, phaseMilliseconds } = observation;
  const { node, version } = turn;
  const { isOnline, system } = machine;
  // An offline machine whose slot is not armed can be skipped safely.
  if (hasInstalled(system, version) && (isOnline || system?.arming !== 'staged')) {
    const obstacle = findObstacle(observation, turn) ?? findDelay(observation, turn);
    return obstacle === null
      ? enter(state, withBaseline(observation, turn), 'drain')
      : { state, text: `${node} has installed version ${version} and waits for its restart. ${obstacle}` };
  }
  // An operator may install and start the version meanwhile, without a drain.
  if (turn.before === 'unknown' && observation.health !== null)
    return { state: { ...state, turn: withBaseline(observation, turn) }, text: describeTurn(turn) };
  if (phaseMilliseconds > installLimitMilliseconds) return skip(state, turn, machine);
  const problem = isOnline ? (system?.problem ?? '') : 'The machine is offline.';
  return { state, text: `${describeTurn(turn)} ${problem}`.trimEnd() };
}

function findDelay({ state, health, phaseMilliseconds }: RolloutObservation, turn: Turn): string | null {
  const pauseMilliseconds = turn.isByHand ? 0 : setbacksOf(state, turn).length * setbackMilliseconds;
  if (phaseMilliseconds < pauseMilliseconds)
    return `After its fallback, it pauses for ${pauseMilliseconds / 60_000} minutes.`;
  const isBlind = health === null && phaseMilliseconds < healthLimitMilliseconds;
  return isBlind ? 'The health of the site is not known yet.' : null;
}

function skip(state: RolloutState, turn: Turn, { isOnline, system }: RolloutMachine): Step {
  const absence = absenceOf(state, turn, 'The machine is offline.');
  const { node, version, isFresh } = absence;
  const reason = system?.problem ?? 'The installation took too long.';
  const entry: Skip = isOnline ? { kind: 'notInstalled', node, version, isFresh, reason } : absence;
  return endTurn(
    { ...state, skipped: [...state.skipped, entry] },
    `${node} skips version ${version}. ${entry.reason}`,
  );
}

/**
 * The installation or the wait for a window may have taken long, so the baseline is renewed. But after a
 * power cut or an interrupted drain, pods are only starting: a turn that was just sent back keeps its
 * baseline.
 */
function withBaseline(observation: RolloutObservation, turn: Turn): Turn {
  const isRecent = observation.hasJustStarted || observation.phaseMilliseconds < healthLimitMilliseconds;
  const isKept = observation.health === null || (turn.before !== 'unknown' && isRecent);
  return isKept ? turn : { ...turn, before: recordBefore(observation) };
}

function drain(observation: RolloutObservation, turn: TurnIn<'drain'>): Step {
  const { state } = observation;
  if (findObstacle(observation, turn) !== null) return enter(state, turn, 'install');
  const { next, details } = planDeparture(observation, turn, inPhase(turn, 'restart'));
  return { state: next === turn ? state : { ...state, turn: next }, text: describeTurn(next) + details };
}

function restart(observation: RolloutObservation, turn: Turn, machine: RolloutMachine): Step {
  const { state, phaseMilliseconds } = observation;
  const { isOnline, system } = machine;
  // A machine reports its armed slot before it restarts. Until then, the restart can be called off.
  const isStaged = system?.arming === 'staged';
  if (isStaged && (!isOnline || (objectionTo(observation, turn) ?? findObstacle(observation, turn)) !== null))
    return enter(state, turn, 'install');
  if (isHeldBack(observation, machine) && hasInstalled(system, turn.version))
    return enter(state, turn, 'drain');
  if (phaseMilliseconds <= returnLimitMilliseconds)
    return { state, text: `${describeTurn(turn)} ${system?.problem ?? ''}`.trimEnd() };
  return isStaged ? skip(state, turn, machine) : fail(state, absenceOf(state, turn, explainOverdue(machine)));
}

/** With a long `update.healthSeconds`, the tries of a version can outlast the rollout's limit. */
function explainOverdue({ isOnline, system }: RolloutMachine): string {
  return isOnline && system?.state === 'trial'
    ? 'The new version did not become healthy within an hour. The rollout continues if it still does.'
    : 'The machine did not return from its restart within an hour. The rollout continues if it still does.';
}

function enter(state: RolloutState, turn: Turn, phase: Turn['phase']): Step {
  const next = inPhase(turn, phase);
  return { state: { ...state, turn: next }, text: describeTurn(next) };
}
