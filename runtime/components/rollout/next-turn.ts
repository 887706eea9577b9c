/** Chooses the machine and the version of the next turn, from a file, the source or a member. Pure. */

import { compareVersions } from '../../base/version-order.ts';
import { chooseUpdate } from '../../machine/updates/source/choose-update.ts';
import { hasFailed, type SystemFacts } from '../nodes/system-facts.ts';
import { compareTurns, findObstacle, type RolloutMachine, type RolloutObservation } from './observation.ts';
import { recordBefore } from './plan-departure.ts';
import { explainUnproven, siteFailureOf } from './site-failures.ts';
import { findCopy, maxProtocolFor, missedGoal } from './site-version.ts';
import type { Offered, RolloutState } from './state.ts';
import { describeTurn, type Step } from './step.ts';
import { copyPath, type Turn } from './turn.ts';
import { pinFor } from './witness-turn.ts';

const choices = [fromFile, fromSource, fromMember];

/** Returns null if none of these machines needs an update, and the same state if none may begin now. */
export function beginTurn(observation: RolloutObservation, machines: readonly RolloutMachine[]): Step | null {
  const { state } = observation;
  const isBroken = ({ system }: RolloutMachine) =>
    Number(siteFailureOf(state, system?.version) !== undefined);
  // A doubtful version stays with the machine that has tried it.
  const hasSetback = ({ name, system }: RolloutMachine) =>
    Number(state.setbacks.some(({ node, version }) => node === name && version === system?.other?.version));
  const isWorkerDue = observation.machines.some(
    (one) => one.isOnline && !one.isWitness && choices.some((choose) => choose(observation, one)),
  );
  const ordered = machines
    .filter(({ isOnline, isWitness }) => isOnline && !(isWitness && isWorkerDue))
    .toSorted((a, b) => isBroken(b) - isBroken(a) || hasSetback(b) - hasSetback(a) || compareTurns(a, b));
  let waiting: Step | null = null;
  for (const choose of choices) {
    for (const machine of ordered) {
      const update = choose(observation, machine);
      if (update === null) continue;
      const isFresh = !hasFailed(machine.system, update.version);
      const turn: Turn = {
        node: machine.name,
        ...update,
        isFresh,
        phase: 'install',
        isByHand: false,
        before: recordBefore(observation),
      };
      const release = { name: machine.system?.name ?? '', version: turn.version };
      const obstacle = findObstacle(observation, turn) ?? explainUnproven(observation, release);
      if (obstacle === null) return { state: { ...state, turn }, text: describeTurn(turn) };
      waiting ??= { state, text: `Version ${turn.version} is available for ${turn.node}. ${obstacle}` };
    }
  }
  return waiting;
}

type Update = Pick<Turn, 'version' | 'file' | 'patch'>;

export function fromFile({ state }: RolloutObservation, { name, system }: RolloutMachine): Update | null {
  const { offered, pin } = state;
  if (offered === null || system === null || !isFor(offered, system)) return null;
  const { version, file } = offered;
  const isAllowed =
    compareVersions(version, pin ?? version) <= 0 && !barredFor(state, name).includes(version);
  return isAllowed && compareVersions(version, system.version) > 0 ? { version, file, patch: null } : null;
}

export function isFor(update: Omit<Offered, 'file'>, system: SystemFacts): boolean {
  return (['name', 'architecture', 'target'] as const).every((field) => update[field] === system[field]);
}

export function fromSource(
  { state, index, clusterId, site, machines }: RolloutObservation,
  machine: RolloutMachine,
  maxProtocol = maxProtocolFor(machines, machine),
): Update | null {
  const { name, system } = machine;
  if (index === null || system === null) return null;
  const entry = chooseUpdate(index, system, {
    pin: pinFor(machines, machine, state.pin),
    failed: barredFor(state, name),
    clusterId,
    site,
    maxProtocol,
  });
  if (entry === null) return null;
  const patch = entry.patches.find(({ fromVersion }) => fromVersion === system.version) ?? null;
  return { version: entry.version, file: entry.file, patch };
}

function fromMember(observation: RolloutObservation, machine: RolloutMachine): Update | null {
  const goal = missedGoal(observation.state, machine);
  if (goal === null || barredFor(observation.state, machine.name).includes(goal.version)) return null;
  const copy = findCopy(observation, machine, goal);
  if (typeof copy === 'string') return null;
  const { sha256, sizeBytes } = copy;
  return { version: goal.version, file: { path: copyPath, sizeBytes, sha256 }, patch: null };
}

export function barredFor({ failures, skipped }: RolloutState, name: string): readonly string[] {
  return [...failures, ...skipped.filter(({ node }) => node === name)].map(({ version }) => version);
}
