/**
 * Plans the update of a cluster: one machine after the other, the leader last. The next machine begins only
 * when the cluster is highly available again, and a version that fails on one machine is not tried on others.
 * Pure.
 */

import { compareVersions } from '../../base/version-order.ts';
import type { ChannelIndex, VersionEntry } from '../../machine/updates/source/channel-index.ts';
import { chooseUpdate } from '../../machine/updates/source/choose-update.ts';
import { findObstacle, type RolloutMachine, type RolloutObservation } from './observation.ts';
import { describeTurn, planTurn, type Step } from './plan-turn.ts';
import type { RolloutState, Turn } from './state.ts';

export interface RolloutPlan extends Step {
  /** The node to cordon and drain; null for none. */
  readonly drain: string | null;
  /** The nodes to uncordon, so that they accept new pods again. */
  readonly uncordon: readonly string[];
}

export function planRollout(observation: RolloutObservation): RolloutPlan {
  const { state, machines } = observation;
  const { turn } = state;
  const step = turn === null ? (resume(observation) ?? begin(observation)) : planTurn(observation, turn);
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

/**
 * Continues the turn of a machine that counted as failed, but now runs the version after all. Such a machine
 * was without power or network for a long time, so the version is not the cause.
 */
function resume({ state, index, machines }: RolloutObservation): Step | null {
  for (const failure of state.failures) {
    const { node, version } = failure;
    const { isOnline, system } = machines.find(({ name }) => name === node) ?? {};
    if (!isOnline || system?.version !== version || system.state !== 'good') continue;
    const entry = index?.versions.find((one) => one.version === version);
    if (entry === undefined) continue;
    const turn: Turn = { node, version, file: entry.file, patch: null, phase: 'settle' };
    const failures = state.failures.filter((one) => one !== failure);
    return { state: { ...state, turn, failures }, text: describeTurn(turn) };
  }
  return null;
}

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
    return { state: finish(observation), text: 'No machine needs an update.' };
  }
  const { machine, entry } = next;
  const obstacle = findObstacle(observation);
  if (obstacle !== null)
    return wait(`Version ${entry.version} is available for ${machine.name}. ${obstacle}`);
  const { version, file, patches } = entry;
  const patch = patches.find(({ fromVersion }) => fromVersion === machine.system?.version) ?? null;
  const turn: Turn = { node: machine.name, version, file, patch, phase: 'install' };
  return { state: { ...state, turn }, text: describeTurn(turn) };
}

/**
 * Ends the request of an operator. Forgets the problems of a version when every machine runs that version or
 * a later one, so that `status` does not show them for ever.
 */
function finish({ state, machines }: RolloutObservation): RolloutState {
  const isOpen = ({ version }: { readonly version: string }): boolean =>
    machines.some(({ system }) => system !== null && compareVersions(system.version, version) < 0);
  const [failures, skipped] = [state.failures.filter(isOpen), state.skipped.filter(isOpen)];
  const isSame = failures.length === state.failures.length && skipped.length === state.skipped.length;
  return isSame && !state.startedByOperator
    ? state
    : { ...state, startedByOperator: false, failures, skipped };
}

/** Spares come first and the leader last, so that roles move as rarely as possible. */
function compareTurns(a: RolloutMachine, b: RolloutMachine): number {
  const rank = ({ role, isLeader }: RolloutMachine): number =>
    isLeader ? 3 : ['spare', 'standby', 'voter'].indexOf(role);
  return rank(a) - rank(b) || (a.name < b.name ? -1 : 1);
}

function updateOf(
  { state, clusterId, site }: RolloutObservation,
  index: ChannelIndex,
  { name, isOnline, system }: RolloutMachine,
): VersionEntry | null {
  if (!isOnline || system === null) return null;
  const failed = [
    ...state.failures.map(({ version }) => version),
    ...state.skipped.filter(({ node }) => node === name).map(({ version }) => version),
  ];
  return chooseUpdate(index, system, { pin: state.pin, failed, clusterId, site });
}
