/**
 * The site's version of an image is a lasting goal: a machine that is behind gets it from a member's running
 * slot. A version becomes the goal when the site has gone on with it, so one machine that an operator has
 * updated as an experiment moves no other. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import type { SystemStatus } from '../../admin/protocol.ts';
import { protocolOf } from '../../base/previous-version.ts';
import { compareVersions } from '../../base/version-order.ts';
import { type Copy, chooseCopy } from '../../machine/updates/copies/copy-format.ts';
import { highestProtocol } from '../../machine/updates/require-compatible.ts';
import { isInAudience } from '../../machine/updates/source/choose-update.ts';
import type { BlankOffer } from './blank/blank-offer.ts';
import type { RolloutMachine, RolloutObservation } from './observation.ts';
import { explainUnproven, siteFailureOf } from './site-failures.ts';
import type { Goal, RolloutState } from './state.ts';

/** Returns the same state if no goal changes. */
export function withGoals(observation: RolloutObservation): RolloutState {
  const { state, machines } = observation;
  const names = new Set(machines.flatMap(({ system }) => system?.name ?? []));
  const goals = [...names].sort().flatMap((name) => {
    const known = state.goals.find((goal) => goal.name === name);
    const versions = [known?.version ?? [], adoptedVersions(observation, name)].flat();
    const version = versions
      .filter((one) => siteFailureOf(state, one) === undefined)
      .sort(compareVersions)
      .at(-1);
    if (version === undefined) return [];
    const wasWithdrawn = known?.version === version && known.isWithdrawn;
    return { name, version, isWithdrawn: isWithdrawn(observation, name, version) ?? wasWithdrawn };
  });
  return isDeepStrictEqual(goals, state.goals) ? state : { ...state, goals };
}

/** The versions that most machines with pods run, or at least half of them if no other one is online. */
function adoptedVersions(observation: RolloutObservation, name: string): readonly string[] {
  const { state, machines } = observation;
  const workers = machines.filter(({ system, isWitness }) => !isWitness && system?.name === name);
  const proved = workers.filter(({ name, system }) => system?.state === 'good' && name !== state.turn?.node);
  return [...Map.groupBy(proved, ({ system }) => system?.version ?? '')].flatMap(([version, own]) => {
    const isUnanimous = workers.every((one) => own.includes(one) || !one.isOnline);
    const isAdopted = 2 * own.length > workers.length - Number(isUnanimous && state.turn === null);
    return isAdopted && explainUnproven(observation, { name, version }) === null ? version : [];
  });
}

/** Null while the update source has not been read. */
function isWithdrawn(observation: RolloutObservation, name: string, version: string): boolean | null {
  const { knownIndex: index, withoutIndex } = observation;
  if (!index) return withoutIndex === '' ? false : null;
  const isHalted = index.versions.some((entry) => {
    const audience = entry.audience ?? { share: entry.share, labels: {}, canaries: [] };
    const isOwn = entry.name === name && entry.version === version;
    return isOwn && audience.share === 0 && !isInAudience(observation, version, audience);
  });
  return isHalted || index.withdrawn.includes(version);
}

/** Returns the goal that this machine has not reached; null if there is none. */
export function missedGoal({ goals }: RolloutState, { system }: RolloutMachine): Goal | null {
  const isMissed = ({ name, version }: Goal) =>
    name === system?.name && compareVersions(system.version, version) < 0;
  return goals.find(isMissed) ?? null;
}

/** Returns sentences on why no machine may begin to install the site's version; null if one may. */
export function objectionToGoal(state: RolloutState, { version, isWithdrawn }: Goal): string | null {
  if (state.paused) return 'Updates are paused (trivet update resume).';
  if (state.isIndexPaused) return 'The publisher has paused all updates.';
  if (isWithdrawn) return 'The publisher has withdrawn or halted that version: publish a newer one.';
  if (compareVersions(version, state.pin ?? version) > 0)
    return `It is above the pinned version ${state.pin} (trivet update unpin).`;
  return state.failures.some((one) => one.version === version) ? 'It has failed at this site.' : null;
}

/** Returns the copy that this machine can install, or sentences on why there is none. */
export function findCopy(
  { state, machines }: RolloutObservation,
  machine: RolloutMachine,
  goal: Goal,
): Copy | string {
  const { architecture, target, keyFingerprint } = machine.system ?? {};
  const objection = objectionToGoal(state, goal);
  if (objection !== null) return objection;
  const current = machines.filter(
    ({ system }) => system?.name === goal.name && system.version === goal.version,
  );
  const next = protocolOfMachine(machine) + 1;
  if (current.some((one) => protocolOfMachine(one) > next))
    return `It would skip a release of Trivet. First publish or install a version with protocol ${next} for it, or remove it and write the site’s image to its disk.`;
  const copies = current.flatMap(({ isOnline, system }) =>
    isOnline && system?.state === 'good' && system.architecture === architecture && system.target === target
      ? (system.copies ?? [])
      : [],
  );
  return (
    chooseCopy(copies, keyFingerprint) ??
    `No online machine can copy it for ${architecture} ${target}. Install its file: trivet update install FILE --all`
  );
}

/** The Node keeps the facts of an offline machine. For facts without a protocol, the report counts. */
export function protocolOfMachine({ system, protocol }: RolloutMachine): number {
  return protocolOf({ protocol: system?.protocol ?? protocol });
}

export function maxProtocolFor(machines: readonly RolloutMachine[], machine: RolloutMachine): number {
  const all = machines.filter(({ system }) => system !== null).map(protocolOfMachine);
  return highestProtocol(protocolOfMachine(machine), Math.min(...all));
}

/** Null unless this machine runs the site's version, and machines may install it. */
export function blankOfferOf(
  state: RolloutState,
  { name, version, state: slot }: SystemStatus,
): BlankOffer | null {
  const goal = state.goals.find((one) => one.name === name && one.version === version);
  return goal && slot === 'good' && objectionToGoal(state, goal) === null
    ? { version, roots: state.roots }
    : null;
}
