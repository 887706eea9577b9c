/** Plans the next step in the update of one machine: install, drain, restart, settle. Pure. */
import { compareVersions } from '../../base/version-order.ts';
import { findObstacle, minMachines, type RolloutMachine, type RolloutObservation } from './observation.ts';
import type { RolloutState, Turn } from './state.ts';

export interface Step {
  /** The same object as before if nothing changes. */
  readonly state: RolloutState;
  /** The current step of the rollout, or the reason why it waits, as a sentence. */
  readonly text: string;
}

/** The rollout skips a machine that cannot install a version within this time. */
export const installLimitMilliseconds = 2 * 3_600_000;
/** A machine counts as failed if it is not back within this time after its restart. */
export const returnLimitMilliseconds = 3_600_000;

export function planTurn(observation: RolloutObservation, turn: Turn): Step {
  const { state, machines } = observation;
  const machine = machines.find(({ name }) => name === turn.node);
  if (machine === undefined)
    return { state: { ...state, turn: null }, text: `${turn.node} is not a member any more.` };
  const { system } = machine;
  if (turn.phase !== 'settle' && system?.version === turn.version && system.state === 'good')
    return enter(state, turn, 'settle');
  if (turn.phase === 'restart' && system?.other?.version === turn.version && system.other.state === 'failed')
    return fail(
      state,
      turn,
      'The new version did not become healthy, and the machine returned to the old one.',
    );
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
      return observation.phaseMilliseconds > returnLimitMilliseconds
        ? fail(state, turn, 'The machine did not return from its restart within an hour.')
        : { state, text: describeTurn(turn) };
    case 'settle':
      return settle(observation, turn, machine);
  }
}

/** Why the version of the current turn must no longer be installed; null if the turn may continue. */
function objectionTo({ index, state: { pin } }: RolloutObservation, { version }: Turn): string | null {
  if (index?.withdrawn.includes(version)) return `The publisher has withdrawn version ${version}.`;
  const isAbovePin = pin !== null && compareVersions(version, pin) > 0;
  return isAbovePin ? `Version ${version} is above the pinned version ${pin}.` : null;
}

function install(observation: RolloutObservation, turn: Turn, { isOnline, system }: RolloutMachine): Step {
  const { state, phaseMilliseconds } = observation;
  const { node, version } = turn;
  if (system?.other?.version === version && system.other.state === 'trial') {
    const obstacle = findObstacle(observation);
    return obstacle === null
      ? enter(state, turn, 'drain')
      : { state, text: `${node} has installed version ${version} and waits for its restart. ${obstacle}` };
  }
  const problem = isOnline ? (system?.problem ?? null) : 'The machine is offline.';
  if (phaseMilliseconds > installLimitMilliseconds) {
    const reason = problem ?? 'The installation took more than two hours.';
    const skipped = [...state.skipped, { version, node, reason }];
    return { state: { ...state, turn: null, skipped }, text: `${node} skips version ${version}. ${reason}` };
  }
  return { state, text: problem === null ? describeTurn(turn) : `${describeTurn(turn)} ${problem}` };
}

function drain(observation: RolloutObservation, turn: Turn): Step {
  const { state, podsLeft, refusal, phaseMilliseconds, rules } = observation;
  if (findObstacle(observation) !== null) return enter(state, turn, 'install');
  if (podsLeft === 0) return enter(state, turn, 'restart');
  const isOver = !rules.isStrict && phaseMilliseconds >= rules.drainMilliseconds;
  const step = enter(state, turn, isOver ? 'restart' : 'drain');
  const why = refusal === null ? '' : ` ${refusal}`;
  return { ...step, text: `${step.text} Pods that remain: ${podsLeft}.${why}` };
}

function settle(observation: RolloutObservation, turn: Turn, { isOnline }: RolloutMachine): Step {
  const { state, machines, isHighlyAvailable, phaseMilliseconds, rules } = observation;
  const isWhole = machines.length < minMachines || isHighlyAvailable;
  // A large cluster is highly available without this machine, but the new version may be why it is offline.
  if (!isOnline && isWhole && phaseMilliseconds > returnLimitMilliseconds)
    return fail(state, turn, 'The machine started the new version, but has been offline for an hour since.');
  const isSettled = isOnline && isWhole && phaseMilliseconds >= rules.settleMilliseconds;
  if (!isSettled) return { state, text: describeTurn(turn) };
  return { state: { ...state, turn: null }, text: `${turn.node} runs version ${turn.version}.` };
}

function enter(state: RolloutState, turn: Turn, phase: Turn['phase']): Step {
  const next = { ...turn, phase };
  return { state: phase === turn.phase ? state : { ...state, turn: next }, text: describeTurn(next) };
}

function fail(state: RolloutState, { version, node }: Turn, reason: string): Step {
  const failures = [...state.failures, { version, node, reason }];
  return { state: { ...state, turn: null, failures }, text: explainFailure({ version, node, reason }) };
}

export function explainFailure({ version, node, reason }: RolloutState['failures'][number]): string {
  return `Version ${version} failed on ${node}, so no other machine installs it. ${reason} To try it again: trivet update now --retry`;
}

export function describeTurn({ node, version, phase }: Turn): string {
  const texts: Readonly<Record<Turn['phase'], string>> = {
    install: `${node} installs version ${version}.`,
    drain: `The pods of ${node} move to other machines, before it starts version ${version}.`,
    restart: `${node} restarts with version ${version}.`,
    settle: `${node} runs version ${version}. The next machine follows when this one has been healthy for a while.`,
  };
  return texts[phase];
}
