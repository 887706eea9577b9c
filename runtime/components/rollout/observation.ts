/** Describes the cluster for the rollout, and decides whether a machine may restart now. Pure. */

import type { Problem } from '../../base/problems/problem.ts';
import type { ChannelIndex } from '../../machine/updates/source/channel-index.ts';
import type { NamedSite } from '../../machine/updates/source/choose-update.ts';
import type { Verdict } from '../manifests/state/verdicts.ts';
import type { RolloutMember } from '../nodes/rollout-cluster.ts';
import type { SystemFacts } from '../nodes/system-facts.ts';
import type { RolloutState, Times } from './state.ts';
import { type Turn, wholeSite } from './turn.ts';

export interface RolloutMachine extends RolloutMember {
  /** Null if the machine does not run an image of Trivet. */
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
  /** The last index that was read, also while updates start only by hand. */
  readonly knownIndex?: ChannelIndex | null;
  readonly clusterId: string;
  readonly site?: NamedSite | null | undefined;
  readonly machines: readonly RolloutMachine[];
  readonly isHighlyAvailable: boolean;
  /** A sentence about a replicated volume whose second copy is not current. */
  readonly incompleteVolume?: string | null;
  /** Why no machine may restart at this time of day; null if one may. */
  readonly closedWindow: string | null;
  readonly hasWindows: boolean;
  /** Why the source is not consulted, as a sentence. Missing if it is. */
  readonly withoutIndex?: string | undefined;
  /** The machines that have the only current copy of a replicated volume, each with the volume's title. */
  readonly onlyCopies?: ReadonlyMap<string, string>;
  /** Whether floating addresses can move to another machine. */
  readonly hasAddresses?: boolean;
  /** The verdicts of the application's trial. */
  readonly verdicts: readonly Verdict[];
  /** The problems that visitors can notice; null while they are not known. */
  readonly health: readonly Problem[] | null;
  /** The generations of the workloads that do not come from the image, by subject. */
  readonly foreign?: Readonly<Record<string, number>>;
  /** The time that the release's rules give its pods to start. */
  readonly trialMilliseconds?: number;
  /**
   * Whether the leader's agent has just started, so that the whole site may be recovering from a power cut.
   */
  readonly hasJustStarted?: boolean;
  /** How long the turn or return has been in its current phase. */
  readonly phaseMilliseconds: number;
  readonly times?: Times;
  /** The number of pods that still have to leave the machine that is being updated. */
  readonly podsLeft: number;
  /** Why one of these pods was not evicted, as a sentence; null if no eviction was refused. */
  readonly refusal: string | null;
  readonly rules: RolloutRules;
}

/** In a cluster with fewer machines than this, a restart interrupts the cluster. */
const minMachines = 3;

/** Whether the site has enough machines to go on while one restarts. */
export function isRedundant(machines: readonly RolloutMember[]): boolean {
  return machines.length >= minMachines && machines.filter(({ isWitness }) => !isWitness).length > 1;
}

/** Why the machine of this turn may not restart now; null if it may. */
export function findObstacle(
  observation: RolloutObservation,
  { node, version, isByHand }: Turn,
): string | null {
  const { state, machines, isHighlyAvailable, closedWindow, hasWindows } = observation;
  if (isByHand) return findLoss(observation, node);
  const isOffered = state.offered?.version === version;
  if (state.paused) return 'Updates are paused (trivet update resume).';
  if ((observation.index?.paused ?? state.isIndexPaused) && !isOffered)
    return 'The publisher has paused all updates.';
  // A failed version may itself be the reason why the cluster or a volume is incomplete.
  const machine = machines.find(({ name }) => name === node);
  const running = machine?.system?.version;
  const isBehind = state.goals.some(
    (goal) => goal.name === machine?.system?.name && goal.version === version,
  );
  if (!state.failures.some((failure) => failure.node === wholeSite && failure.version === running)) {
    // A machine that is behind may get its vote only after its update.
    if (isRedundant(machines) && !isHighlyAvailable && !(isBehind && machine?.role !== 'voter'))
      return 'The cluster is not highly available, so no machine may restart.';
    if (observation.incompleteVolume) return observation.incompleteVolume;
  }
  const risk = findRisk(observation, node);
  if (risk !== null || state.startedByOperator || isOffered) return risk;
  if (!isRedundant(machines) && !hasWindows && !isBehind)
    return `A restart interrupts a cluster with fewer than three machines: set the times when restarts are allowed (updates.windows), or start the update with trivet update now.`;
  return closedWindow;
}

type RestartFacts = Pick<RolloutObservation, 'state' | 'machines' | 'onlyCopies'>;

/** Like `findLoss`, but also waits for a machine on trial, which may restart at any time. */
export function findRisk(site: RestartFacts, node: string): string | null {
  const own = site.state.turn?.node;
  const trial = site.machines.find(
    ({ name, isOnline, system }) => isOnline && system?.state === 'trial' && name !== own,
  );
  return trial ? `${trial.name} is trying a new version now.` : findLoss(site, node);
}

/** Says what a restart of this machine would stop; null if nothing that a later restart could spare. */
export function findLoss({ machines, onlyCopies }: Omit<RestartFacts, 'state'>, node: string): string | null {
  const voters = machines.filter(({ role }) => role === 'voter');
  const remaining = voters.filter(({ name, isOnline }) => isOnline && name !== node).length;
  if (voters.length >= minMachines && remaining <= voters.length / 2)
    return `Without ${node}, only ${remaining} of ${voters.length} voters remain, so the cluster would stop.`;
  const away = voters.find(({ name, isOnline }) => !isOnline && name !== node);
  if (away && voters.some(({ name, isWitness }) => name === node && isWitness))
    return `The witness ${node} does not restart while the voter ${away.name} is offline.`;
  const volume = onlyCopies?.get(node);
  return volume ? `${node} has the only current copy of the volume ${volume}: see trivet volumes.` : null;
}

/** Spares come first and the leader last, so that roles move as rarely as possible. Witnesses follow. */
export function compareTurns(a: RolloutMachine, b: RolloutMachine): number {
  const rank = ({ role, isLeader, isWitness }: RolloutMachine): number =>
    (isWitness ? 4 : 0) + (isLeader ? 3 : ['spare', 'standby', 'voter'].indexOf(role));
  return rank(a) - rank(b) || (a.name < b.name ? -1 : 1);
}
