/**
 * Plans the update of a cluster: one machine after the other, the leader last. The next machine begins only
 * when the cluster is highly available again, and a version that fails on one machine is not tried on others.
 * Pure.
 */
import type { ChannelIndex, VersionEntry } from '../fleet/channel-index.ts';
import { chooseUpdate } from '../fleet/choose-update.ts';
import { compareVersions } from '../updates/version-order.ts';
import type { RolloutState, Turn } from './state.ts';
import type { SystemFacts } from './system-facts.ts';

export interface RolloutMachine {
  readonly name: string;
  readonly isOnline: boolean;
  readonly role: 'voter' | 'standby' | 'spare';
  readonly isLeader: boolean;
  /** Null if the machine does not run an image of Trivet, or runs a version without rollouts. */
  readonly system: SystemFacts | null;
  /** Whether the rollout has cordoned the node. False if an operator has cordoned it. */
  readonly isCordoned: boolean;
}

export interface RolloutRules {
  /**
   * Pods get this much time to leave a machine. After that, the machine restarts even if disruption budgets
   * forbid it.
   */
  readonly drainMilliseconds: number;
  /** If true, `drainMilliseconds` is ignored: the machine waits until all its pods have been evicted. */
  readonly isStrict: boolean;
  /** An updated machine must be healthy for this time before the next one begins. */
  readonly settleMilliseconds: number;
}

export interface RolloutObservation {
  readonly state: RolloutState;
  /** Null until the index has been read successfully. */
  readonly index: ChannelIndex | null;
  readonly clusterId: string;
  readonly machines: readonly RolloutMachine[];
  readonly isHighlyAvailable: boolean;
  /** Why no machine may restart at this time of day; null if one may. */
  readonly closedWindow: string | null;
  readonly hasWindows: boolean;
  /**
   * How long the turn has been in its current phase. Starts again at 0 when `isHighlyAvailable` changes, and
   * when another node becomes the leader.
   */
  readonly phaseMilliseconds: number;
  /** The number of pods that still have to leave the machine that is being updated. */
  readonly podsLeft: number;
  readonly rules: RolloutRules;
}

export interface RolloutPlan {
  /** The same object as before if nothing changes. */
  readonly state: RolloutState;
  /** The node to cordon and drain; null for none. */
  readonly drain: string | null;
  /** The nodes to uncordon, so that they accept new pods again. */
  readonly uncordon: readonly string[];
  /** The current step of the rollout, or the reason why it waits, as a sentence. */
  readonly text: string;
}

/** The rollout skips a machine that cannot install a version within this time. */
export const installLimitMilliseconds = 2 * 3_600_000;
/** A machine counts as failed if it is not back within this time after its restart. */
export const returnLimitMilliseconds = 3_600_000;

/** In a cluster with fewer machines than this, a restart interrupts the cluster. */
const leastMachines = 3;

export function planRollout(observation: RolloutObservation): RolloutPlan {
  const { state, machines } = observation;
  const { turn } = state;
  const step = turn === null ? begin(observation) : advance(observation, turn);
  const next = step.state.turn;
  const isAway = next !== null && (next.phase === 'drain' || next.phase === 'restart');
  return {
    ...step,
    drain: next?.phase === 'drain' ? next.node : null,
    uncordon: machines
      .filter(({ name, isCordoned }) => isCordoned && !(isAway && next.node === name))
      .map(({ name }) => name),
  };
}

type Step = Pick<RolloutPlan, 'state' | 'text'>;

function begin(observation: RolloutObservation): Step {
  const { state, index, machines } = observation;
  const wait = (text: string): Step => ({ state, text });
  if (index === null) return wait('The update source has not been read yet.');
  if (index.paused) return wait('The publisher has paused all updates.');
  const next = machines
    .toSorted(compareTurns)
    .map((machine) => ({ machine, entry: updateOf(observation, index, machine) }))
    .find(({ entry }) => entry !== null);
  if (next === undefined || next.entry === null) {
    const isDone = { ...state, startedByOperator: false };
    return { state: state.startedByOperator ? isDone : state, text: 'No machine needs an update.' };
  }
  const { machine, entry } = next;
  const obstacle = obstacleOf(observation);
  if (obstacle !== null)
    return wait(`Version ${entry.version} is available for ${machine.name}. ${obstacle}`);
  const { version, file, patches } = entry;
  const patch = patches.find(({ fromVersion }) => fromVersion === machine.system?.version) ?? null;
  const turn: Turn = { node: machine.name, version, file, patch, phase: 'install' };
  return { state: { ...state, turn }, text: describe(turn) };
}

/** Spares come first and the leader last, so that roles move as rarely as possible. */
function compareTurns(a: RolloutMachine, b: RolloutMachine): number {
  const rank = ({ role, isLeader }: RolloutMachine): number =>
    isLeader ? 3 : ['spare', 'standby', 'voter'].indexOf(role);
  return rank(a) - rank(b) || (a.name < b.name ? -1 : 1);
}

function updateOf(
  { state, clusterId }: RolloutObservation,
  index: ChannelIndex,
  { name, isOnline, system }: RolloutMachine,
): VersionEntry | null {
  if (!isOnline || system === null) return null;
  const failed = [
    ...state.failures.map(({ version }) => version),
    ...state.skipped.filter(({ node }) => node === name).map(({ version }) => version),
  ];
  return chooseUpdate(index, system, { pin: state.pin, failed, clusterId });
}

/** Why no machine may restart now; null if one may. */
function obstacleOf(observation: RolloutObservation): string | null {
  const { state, machines, isHighlyAvailable, closedWindow, hasWindows } = observation;
  const { turn, paused, startedByOperator } = state;
  if (paused) return 'Updates are paused (trivet update resume).';
  if (observation.index?.paused) return 'The publisher has paused all updates.';
  const trial = machines.find(({ name, system }) => system?.state === 'trial' && name !== turn?.node);
  if (trial !== undefined) return `${trial.name} is trying a new version now.`;
  if (machines.length >= leastMachines && !isHighlyAvailable)
    return 'The cluster is not highly available, so no machine may restart.';
  if (startedByOperator) return null;
  if (machines.length < leastMachines && !hasWindows)
    return `A restart interrupts a cluster with fewer than three machines: set the times when restarts are allowed (updates.windows), or start the update with trivet update now.`;
  return closedWindow;
}

function advance(observation: RolloutObservation, turn: Turn): Step {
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
        : { state, text: describe(turn) };
    case 'settle':
      return settle(observation, turn);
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
    const obstacle = obstacleOf(observation);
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
  return { state, text: problem === null ? describe(turn) : `${describe(turn)} ${problem}` };
}

function drain(observation: RolloutObservation, turn: Turn): Step {
  const { state, podsLeft, phaseMilliseconds, rules } = observation;
  if (obstacleOf(observation) !== null) return enter(state, turn, 'install');
  const isOver = !rules.isStrict && phaseMilliseconds >= rules.drainMilliseconds;
  if (podsLeft === 0 || isOver) return enter(state, turn, 'restart');
  return { state, text: `${describe(turn)} Pods that remain: ${podsLeft}.` };
}

function settle(observation: RolloutObservation, turn: Turn): Step {
  const { state, machines, isHighlyAvailable, phaseMilliseconds, rules } = observation;
  const isWhole = machines.length < leastMachines || isHighlyAvailable;
  if (!isWhole || phaseMilliseconds < rules.settleMilliseconds) return { state, text: describe(turn) };
  return { state: { ...state, turn: null }, text: `${turn.node} runs version ${turn.version}.` };
}

function enter(state: RolloutState, turn: Turn, phase: Turn['phase']): Step {
  const next = { ...turn, phase };
  return { state: { ...state, turn: next }, text: describe(next) };
}

function fail(state: RolloutState, { version, node }: Turn, reason: string): Step {
  const failures = [...state.failures, { version, node, reason }];
  return { state: { ...state, turn: null, failures }, text: explainFailure({ version, node, reason }) };
}

export function explainFailure({ version, node, reason }: RolloutState['failures'][number]): string {
  return `Version ${version} failed on ${node}, so no other machine installs it. ${reason} To try it again: trivet update now --retry`;
}

function describe({ node, version, phase }: Turn): string {
  const texts: Readonly<Record<Turn['phase'], string>> = {
    install: `${node} installs version ${version}.`,
    drain: `The pods of ${node} move to other machines, before it starts version ${version}.`,
    restart: `${node} restarts with version ${version}.`,
    settle: `${node} runs version ${version}. The next machine follows when this one has been healthy for a while.`,
  };
  return texts[phase];
}
