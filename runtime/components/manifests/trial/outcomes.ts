/**
 * The changes of the state by which a release begins its trial, passes, fails, or obeys an operator. Pure.
 */

import type { ReleaseLook, TrialObservation } from './observation.ts';
import { countedFindings, objectIn } from './observation.ts';
import {
  appliedRelease,
  type Failure,
  noTime,
  type ReleaseRecord,
  type Trial,
  type TrialState,
  unprovenOf,
  unprovenRelease,
} from './state.ts';
import type { TrialRequest } from './verdicts.ts';

interface Condemnation {
  readonly reason: string;
  readonly outcome?: 'postponed';
  /** An operator has consented, so no barrier holds. */
  readonly force?: boolean | undefined;
}

const maxFailures = 5;

export function enter(state: TrialState, trial: Trial | null): TrialState {
  return { ...state, trial, timers: noTime };
}

/** Drops the release that was being prepared, and goes on with the one that is applied. */
export function resume(state: TrialState): TrialState {
  const unproven = unprovenOf(state);
  if (unproven === null) return enter(state, null);
  const { release } = unproven;
  const isStopped = state.failures.some(({ id, outcome }) => id === release.id && outcome === 'stopped');
  const watch = { ...unproven.watch, progress: 0, succeededTasks: 0 };
  return enter(state, { phase: isStopped ? 'stopped' : 'watch', release, reason: '', watch });
}

/** Records that the applied release may have changed data, unless its rules consent to an undo. */
export function withBarrier(state: TrialState, barrier: string | null): TrialState {
  const applied = appliedRelease(state);
  if (!barrier || applied.barrier !== null || applied.rules.undo === 'always') return state;
  const { trial } = state;
  const release = { ...applied, barrier };
  const unproven = unprovenOf(state);
  if (trial === null || unproven === null) return { ...state, good: release };
  if (trial.phase !== 'prepare') return { ...state, trial: { ...trial, release } };
  return { ...state, trial: { ...trial, unproven: { ...unproven, release } } };
}

function withRunningTask(state: TrialState, { runningTask }: ReleaseLook): TrialState {
  return withBarrier(state, runningTask && `${runningTask} has begun to run`);
}

/** A release inherits the barrier of an unproven one, because an undo would go back behind both. */
export function successorOf(
  state: TrialState,
  release: ReleaseRecord,
  look: TrialObservation,
): ReleaseRecord {
  const own = release.rules.undo === 'never' ? `${release.origin} has the rule "undo: never"` : null;
  const barrier = unprovenRelease(withRunningTask(state, look))?.barrier ?? own;
  return { ...release, barrier, earlierRuns: [...look.runs] };
}

export function pass(state: TrialState, release: ReleaseRecord): TrialState {
  const failures = state.failures
    .filter(({ id, version }) => id !== release.id && version !== null)
    .map((failure) => ({ ...failure, isOutdated: true }));
  const previous = release.id === state.good.id ? state.previous : state.good;
  const { version = null, barrier } = state.previous ?? {};
  return {
    ...enter(state, null),
    ...(barrier && { lastBarrier: { version, barrier } }),
    good: release,
    isRestored: false,
    previous,
    failures,
  };
}

export function fail(
  before: TrialState,
  release: ReleaseRecord,
  look: ReleaseLook,
  { reason, outcome, force }: Condemnation,
): TrialState {
  const subjects = [
    ...new Set(countedFindings(before, release, look.findings).map(({ subject }) => objectIn(subject))),
  ];
  if (release.id !== appliedRelease(before).id) return resume(record(before, release, 'undone', reason));
  const state = withRunningTask(before, look);
  const obstacle = findObstacle(state, force);
  if (obstacle !== null)
    return resume(
      record(state, release, 'stopped', `${reason} It is not undone, because ${obstacle}.`, subjects),
    );
  const back = unprovenOf(state) ? {} : { good: state.previous ?? state.good, previous: null };
  const undone = { ...record(state, release, outcome ?? 'undone', reason), ...back, isRestored: true };
  return enter(undone, { phase: 'undo', release });
}

/** Returns a clause on why the applied release cannot be undone; null if it can. */
export function findObstacle(state: TrialState, force = false): string | null {
  if (unprovenOf(state) === null && state.previous === null) return 'the site has no earlier release';
  return force ? null : appliedRelease(state).barrier;
}

function record(
  state: TrialState,
  { id, origin, version }: ReleaseRecord,
  outcome: Failure['outcome'],
  reason: string,
  subjects: string[] = [],
): TrialState {
  const { attempts = 0, log = '' } = state.failures.find((one) => one.id === id) ?? {};
  const failure = {
    id,
    origin,
    version,
    outcome,
    reason,
    log,
    subjects,
    attempts: attempts + 1,
    isOutdated: false,
  };
  return {
    ...state,
    failures: [...state.failures.filter((one) => one.id !== id), failure].slice(-maxFailures),
  };
}

export function obey(before: TrialState, look: TrialObservation, request: TrialRequest): TrialState {
  const state = { ...before, handled: request.id };
  const isMeant = (one: { readonly origin: string } | undefined): boolean => one?.origin === request.origin;
  switch (request.action) {
    case 'undo': {
      const release = [state.trial?.release, appliedRelease(state), look.offered].find(isMeant);
      return release ? fail(state, release, look, request) : state;
    }
    case 'retry': {
      const failures = state.failures.filter((one) => request.origin !== '' && !isMeant(one));
      return state.trial?.phase === 'stopped' ? resume({ ...state, failures }) : { ...state, failures };
    }
    case 'accept':
      // A barred offer can have the origin of the applied release, but other objects.
      if (isMeant(appliedRelease(state)) && state.barredOffer !== request.origin)
        return pass(state, appliedRelease(state));
      return isMeant(look.offered) ? pass(state, successorOf(state, look.offered, look)) : state;
  }
}
