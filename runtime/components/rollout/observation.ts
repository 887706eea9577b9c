/** Describes the cluster for the rollout, and decides whether a machine may restart now. Pure. */
import type { ChannelIndex } from '../../machine/updates/source/channel-index.ts';
import type { NamedSite } from '../../machine/updates/source/choose-update.ts';
import type { RolloutState } from './state.ts';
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
  readonly site?: NamedSite | null | undefined;
  readonly machines: readonly RolloutMachine[];
  readonly isHighlyAvailable: boolean;
  /** A sentence about a replicated volume whose second copy is not current. */
  readonly incompleteVolume?: string | null;
  /** Why no machine may restart at this time of day; null if one may. */
  readonly closedWindow: string | null;
  readonly hasWindows: boolean;
  /**
   * How long the turn has been in its current phase. Starts again at 0 when `isHighlyAvailable` changes, when
   * the machine goes offline or returns, and when another node becomes the leader.
   */
  readonly phaseMilliseconds: number;
  /** The number of pods that still have to leave the machine that is being updated. */
  readonly podsLeft: number;
  /** Why one of these pods was not evicted, as a sentence; null if no eviction was refused. */
  readonly refusal: string | null;
  readonly rules: RolloutRules;
}

/** In a cluster with fewer machines than this, a restart interrupts the cluster. */
export const minMachines = 3;

/** Why no machine may restart now; null if one may. */
export function findObstacle(observation: RolloutObservation): string | null {
  const { state, machines, isHighlyAvailable, closedWindow, hasWindows } = observation;
  const { turn, paused, startedByOperator } = state;
  if (paused) return 'Updates are paused (trivet update resume).';
  if (observation.index?.paused) return 'The publisher has paused all updates.';
  const trial = machines.find(({ name, system }) => system?.state === 'trial' && name !== turn?.node);
  if (trial !== undefined) return `${trial.name} is trying a new version now.`;
  if (machines.length >= minMachines && !isHighlyAvailable)
    return 'The cluster is not highly available, so no machine may restart.';
  if (observation.incompleteVolume) return observation.incompleteVolume;
  if (startedByOperator) return null;
  if (machines.length < minMachines && !hasWindows)
    return `A restart interrupts a cluster with fewer than three machines: set the times when restarts are allowed (updates.windows), or start the update with trivet update now.`;
  return closedWindow;
}
