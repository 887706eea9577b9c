/** Plans the next step in the update of one machine: install, drain, restart, settle. Pure. */

import { compareVersions } from '../../base/version-order.ts';
import { hasFailed } from '../nodes/system-facts.ts';
import { findObstacle, type RolloutMachine, type RolloutObservation } from './observation.ts';
import { isHeldBack, planDeparture, recordBefore } from './plan-departure.ts';
import { settle } from './plan-settle.ts';
import { siteFailureOf } from './site-failures.ts';
import type { RolloutState, Turn } from './state.ts';
import { describeTurn, explainFailure, fail, returnLimitMilliseconds, type Step } from './step.ts';

/** The rollout skips a machine that cannot install a version within this time. */
export const installLimitMilliseconds = 2 * 3_600_000;
/** A turn waits this long for the health of the site, and then goes on without a baseline. */
const healthLimitMilliseconds = 120_000;

export const fallbackReason =
  'The new version did not become healthy, and the machine returned to the old one.';

export function planTurn(observation: RolloutObservation, turn: Turn): Step {
  const { state, machines } = observation;
  const machine = machines.find(({ name }) => name === turn.node);
  if (machine === undefined)
    return { state: { ...state, turn: null }, text: `${turn.node} is not a member any more.` };
  const { system } = machine;
  if (turn.phase !== 'settle' && system?.version === turn.version && system.state === 'good')
    return enter(state, turn, 'settle');
  // A power cut can start the version before its restart is due.
  if ((turn.phase !== 'install' || turn.isFresh) && hasFailed(system, turn.version))
    return fail(state, turn, fallbackReason);
  const failure = siteFailureOf(state, turn.version);
  if (failure !== undefined && turn.phase !== 'restart')
    return { state: { ...state, turn: null }, text: explainFailure(failure) };
  const order = compareVersions(system?.version ?? turn.version, turn.version);
  if (order > 0 || (order < 0 && turn.phase === 'settle'))
    return { state: { ...state, turn: null }, text: `${turn.node} runs version ${system?.version}.` };
  const objection =
    turn.phase === 'install' || turn.phase === 'drain' ? objectionTo(observation, turn) : null;
  if (objection !== null)
    return { state: { ...state, turn: null }, text: `The update of ${turn.node} is cancelled. ${objection}` };
  switch (turn.phase) {
    case 'install':
      return install(observation, turn, machine);
    case 'drain':
      return drain(observation, turn);
    case 'restart':
      if (isHeldBack(observation, machine) && system?.other?.state === 'trial')
        return enter(state, turn, 'drain');
      return observation.phaseMilliseconds > returnLimitMilliseconds
        ? fail(state, turn, explainOverdue(machine), turn.before)
        : { state, text: describeTurn(turn) };
    case 'settle':
      return settle(observation, turn);
  }
}

/** With a long `update.healthSeconds`, the tries of a version can outlast the rollout's limit. */
function explainOverdue({ isOnline, system }: RolloutMachine): string {
  return isOnline && system?.state === 'trial'
    ? 'The new version did not become healthy within an hour. The rollout continues if it still does.'
    : 'The machine did not return from its restart within an hour.';
}

/** Why the version of the current turn must no longer be installed; null if the turn may continue. */
function objectionTo(
  { index, state: { pin, offered } }: RolloutObservation,
  { version, isByHand }: Turn,
): string | null {
  if (isByHand) return null;
  if (index?.withdrawn.includes(version) && offered?.version !== version)
    return `The publisher has withdrawn version ${version}.`;
  const isAbovePin = pin !== null && compareVersions(version, pin) > 0;
  return isAbovePin ? `Version ${version} is above the pinned version ${pin}.` : null;
}

function install(observation: RolloutObservation, turn: Turn, { isOnline, system }: RolloutMachine): Step {
  const { state, phaseMilliseconds } = observation;
  const { node, version } = turn;
  if (system?.other?.version === version && system.other.state === 'trial') {
    const isBlind = observation.health === null && phaseMilliseconds < healthLimitMilliseconds;
    const obstacle =
      findObstacle(observation, turn) ?? (isBlind ? 'The health of the site is not known yet.' : null);
    return obstacle === null
      ? enter(state, withBaseline(observation, turn), 'drain')
      : { state, text: `${node} has installed version ${version} and waits for its restart. ${obstacle}` };
  }
  // After a power cut, the machine would start the version without a drain.
  if (turn.before === undefined && observation.health)
    return enter(state, withBaseline(observation, turn), 'install');
  const problem = isOnline ? (system?.problem ?? null) : 'The machine is offline.';
  if (phaseMilliseconds > installLimitMilliseconds) {
    const reason = problem ?? 'The installation took more than two hours.';
    // An offline machine may have installed the version, and then returns with it.
    const before = isOnline ? undefined : turn.before;
    const skipped = [
      ...state.skipped,
      { version, node, reason, isFresh: turn.isFresh, ...(before && { before }) },
    ];
    return { state: { ...state, turn: null, skipped }, text: `${node} skips version ${version}. ${reason}` };
  }
  return { state, text: problem === null ? describeTurn(turn) : `${describeTurn(turn)} ${problem}` };
}

/**
 * The installation or the wait for a window may have taken long, so the baseline is renewed. But after a
 * power cut or an interrupted drain, pods are only starting: a turn that was just sent back keeps its
 * baseline.
 */
function withBaseline(observation: RolloutObservation, turn: Turn): Turn {
  const isRecent = observation.hasJustStarted || observation.phaseMilliseconds < healthLimitMilliseconds;
  return turn.before !== undefined && isRecent ? turn : { ...turn, ...recordBefore(observation) };
}

function drain(observation: RolloutObservation, turn: Turn): Step {
  const { state } = observation;
  const { moved: _moved, isLeaving: _isLeaving, ...undrained } = turn;
  if (findObstacle(observation, turn) !== null)
    return enter(state, { ...undrained, isFresh: true }, 'install');
  const { next, details } = planDeparture(observation, turn);
  return { state: next === turn ? state : { ...state, turn: next }, text: describeTurn(next) + details };
}

function enter(state: RolloutState, turn: Turn, phase: Turn['phase']): Step {
  const next = { ...turn, phase };
  return { state: { ...state, turn: next }, text: describeTurn(next) };
}
