/** Decides when a machine has been drained: first its pods leave, then its floating addresses. Pure. */

import { packageTarget } from '../../base/package-version.ts';
import { baselineOf } from '../problems/regressions.ts';
import type { RolloutObservation } from './observation.ts';
import { findLoss, type RolloutMachine } from './observation.ts';
import type { Before, Departure, Drain } from './turn.ts';

/** The ingress closes idle connections after 30 s. */
const connectionsMilliseconds = 35_000;
const addressesMilliseconds = 15_000;

/**
 * Returns the next form of a turn or return, and sentences about the pods.
 * @param gone its form after the drain
 */
export function planDeparture<One extends Drain, Gone extends Departure>(
  { podsLeft, refusal, phaseMilliseconds, rules, hasAddresses, machines }: RolloutObservation,
  one: One,
  gone: Gone,
): { readonly next: One | Gone; readonly details: string } {
  const machine = machines.find(({ name }) => name === one.node);
  // With a package, only the agent restarts, and the pods continue to run.
  if (machine?.isWitness || machine?.system?.target === packageTarget) return { next: gone, details: '' };
  if (one.isLeaving) return { next: phaseMilliseconds < addressesMilliseconds ? one : gone, details: '' };
  const details = podsLeft === 0 ? '' : ` Pods that remain: ${podsLeft}. ${refusal ?? ''}`.trimEnd();
  const isOver = !rules.isStrict && phaseMilliseconds >= rules.drainMilliseconds;
  if (podsLeft > 0 && !isOver) return { next: one, details };
  if (!hasAddresses) return { next: gone, details };
  return { next: phaseMilliseconds < connectionsMilliseconds ? one : { ...one, isLeaving: true }, details };
}

export function recordBefore({ health, foreign = {}, machines }: RolloutObservation): Before {
  const offline = machines.filter(({ isOnline }) => !isOnline).map(({ name }) => name);
  return health === null ? 'unknown' : { baseline: baselineOf(health), offline, foreign };
}

/** A machine that has begun to restart goes offline within this time. */
const shutdownMilliseconds = 300_000;

/** Whether a machine in the phase `restart` has stayed, because another one was lost at the last moment. */
export function isHeldBack(observation: RolloutObservation, { name, isOnline }: RolloutMachine): boolean {
  return (
    isOnline && observation.phaseMilliseconds > shutdownMilliseconds && findLoss(observation, name) !== null
  );
}
