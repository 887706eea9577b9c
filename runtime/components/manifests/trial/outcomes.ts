/**
 * The changes of the state by which a release begins its trial, passes, fails, or obeys an operator. Pure.
 */

import { dataOf, needsExamination, passedData, type ReleaseData, setsOf } from '../handover/record.ts';
import {
  appliedRelease,
  type Failure,
  noTime,
  type ReleaseRecord,
  type Snapshots,
  type Trial,
  type TrialState,
  unprovenOf,
  unprovenRelease,
  watchOf,
} from '../state/state.ts';
import type { TrialRequest } from '../state/verdicts.ts';
import type { ReleaseLook, TrialObservation } from './observation.ts';
import { countedFindings, objectIn } from './observation.ts';

interface Condemnation {
  readonly reason: string;
  readonly outcome?: 'postponed';
  /** An operator has consented, so no barrier holds. */
  readonly force?: boolean | undefined;
  /** An operator wants the claims to go back to their snapshots. */
  readonly withData?: boolean | undefined;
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
  return withApplied(state, { ...applied, barrier });
}

/** From now on, only an operator turns the claims back, because that would discard too many writes. */
export function withoutDataRule(state: TrialState): TrialState {
  const applied = appliedRelease(state);
  if (applied.snapshots?.returnsBy !== 'rule') return state;
  return withApplied(state, { ...applied, snapshots: { ...applied.snapshots, returnsBy: 'command' } });
}

/** Whether a failure of the applied release turns its claims back. */
export function returnsByRule(state: TrialState): boolean {
  const isWatched = state.trial?.phase === 'watch' || state.trial?.phase === 'prune';
  return isWatched && appliedRelease(state).snapshots?.returnsBy === 'rule';
}

/** Returns the snapshots that have the data of the release before the applied one. */
export function usableSnapshots(state: TrialState): Snapshots | null {
  const { snapshots } = appliedRelease(state);
  return snapshots && snapshots.returnsBy !== 'nothing' && findObstacle(state, true) === null
    ? snapshots
    : null;
}

/** Returns the copies from the handovers of the applied release, if nothing else forbids its undo. */
function usableCopies(state: TrialState): ReturnType<typeof setsOf> {
  const { data, barrier } = appliedRelease(state);
  const isFree =
    data && (barrier === null || barrier === data.obstacle) && findObstacle(state, true) === null;
  const isComplete = data?.handovers.every(({ copy, hasRun, cause }) => copy || !hasRun || cause === 'key');
  return isFree && isComplete ? setsOf(data.handovers) : [];
}

/** Returns the snapshots to which `--with-data` goes back. */
export function returnableSets(state: TrialState): ReturnType<typeof setsOf> {
  const snapshots = usableSnapshots(state);
  return snapshots ? [snapshots] : usableCopies(state);
}

export function withData(state: TrialState, data: ReleaseData): TrialState {
  return withApplied(state, { ...appliedRelease(state), data });
}

function withApplied(state: TrialState, release: ReleaseRecord): TrialState {
  const { trial } = state;
  const unproven = unprovenOf(state);
  if (trial === null || unproven === null) return { ...state, good: release };
  if (trial.phase !== 'prepare') return { ...state, trial: { ...trial, release } };
  return { ...state, trial: { ...trial, unproven: { ...unproven, release } } };
}

function withRunningTask(state: TrialState, { runningTask }: ReleaseLook): TrialState {
  return withBarrier(state, runningTask && `${runningTask} has begun to run`);
}

/**
 * A release inherits the barrier and the snapshots of an unproven one, because an undo would go back behind
 * both.
 */
export function successorOf(
  state: TrialState,
  release: ReleaseRecord,
  look: TrialObservation,
): ReleaseRecord {
  const { origin, rules } = release;
  const before = unprovenRelease(withRunningTask(state, look));
  const snapshots = snapshotsOf(release, before, look);
  const own =
    (rules.undo === 'never' && `${origin} has the rule "undo: never"`) ||
    (rules.undoData && look.snapshots && `${origin} may have changed its data`);
  const barrier = before?.barrier ?? (own || null);
  const data = (look.handovers || before?.data) && dataOf(look.handovers ?? [], before?.data);
  return {
    ...release,
    barrier,
    earlierRuns: [...look.runs],
    ...(snapshots && { snapshots }),
    ...(data && { data }),
  };
}

function snapshotsOf(
  { rules }: ReleaseRecord,
  before: ReleaseRecord | null,
  { snapshots }: TrialObservation,
): Snapshots | undefined {
  const earlier = before?.snapshots;
  if (earlier && earlier.returnsBy !== 'nothing' && (before.barrier || !snapshots))
    return { ...earlier, returnsBy: 'command' };
  return (
    snapshots && {
      ...snapshots,
      returnsBy: before?.barrier ? 'nothing' : rules.undoData ? 'rule' : 'command',
    }
  );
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
    good: release.data
      ? { ...release, data: passedData(release.data, watchOf(state)?.changed ?? []) }
      : release,
    isRestored: false,
    previous,
    failures,
  };
}

export function fail(
  before: TrialState,
  release: ReleaseRecord,
  look: ReleaseLook,
  { reason, outcome, force, withData }: Condemnation,
): TrialState {
  const subjects = [
    ...new Set(countedFindings(before, release, look.findings).map(({ subject }) => objectIn(subject))),
  ];
  if (release.id !== appliedRelease(before).id) return resume(record(before, release, 'undone', reason));
  const state = withRunningTask(before, look);
  const dataReturn = { outcome: outcome ?? 'undone', reason, log: '', subjects } as const;
  if ((withData || (!force && returnsByRule(state))) && usableSnapshots(state) !== null)
    return { ...state, dataReturn };
  if (withData && usableCopies(state).length > 0)
    return { ...state, dataReturn: { ...dataReturn, handovers: 'asked' } };
  const obstacle = withData ? 'it has no snapshots' : findObstacle(state, force);
  if (obstacle === null && !force && needsExamination(appliedRelease(state).data))
    return { ...state, dataReturn: { ...dataReturn, handovers: 'safely' } };
  return obstacle === null
    ? undo(state, release, outcome ?? 'undone', reason)
    : stop(state, release, `${reason} It is not rolled back, because ${obstacle}.`, subjects);
}

export type DataEnd =
  /** `obstacle` is a clause. */
  | { readonly kind: 'blocked'; readonly obstacle: string }
  /** The claims that have gone back, if any, have their data of `madeAt`. */
  | { readonly kind: 'done'; readonly claims: readonly string[]; readonly madeAt: string };

export function endDataReturn({ dataReturn, ...state }: TrialState, end: DataEnd): TrialState {
  if (dataReturn === undefined) return state;
  const { outcome, reason, log } = dataReturn;
  const release = appliedRelease(state);
  const next =
    end.kind === 'done'
      ? undo(state, release, outcome, reason + describeReturn(end.claims, end.madeAt))
      : stop(
          withObstacle(state, end.obstacle),
          release,
          `${reason} It is not rolled back, because ${end.obstacle}.`,
          dataReturn.subjects,
        );
  return { ...next, failures: next.failures.map((one) => (one.id === release.id ? { ...one, log } : one)) };
}

function describeReturn(claims: readonly string[], madeAt: string): string {
  if (claims.length === 0) return '';
  const some = claims.length > 1 ? `PVCs ${claims.join(', ')} have their` : `PVC ${claims[0]} has its`;
  return ` The ${some} data of ${madeAt} again. The newer data stays as released volumes: see "trivet volumes".`;
}

/** The barrier keeps machines and sources from bringing the earlier program back. */
function withObstacle(state: TrialState, obstacle: string): TrialState {
  const { data, barrier } = appliedRelease(state);
  return data && barrier === null ? withBarrier(withData(state, { ...data, obstacle }), obstacle) : state;
}

function undo(state: TrialState, release: ReleaseRecord, outcome: Failure['outcome'], reason: string) {
  const back = unprovenOf(state) ? {} : { good: state.previous ?? state.good, previous: null };
  const undone = { ...record(state, release, outcome, reason), ...back, isRestored: true };
  return enter(undone, { phase: 'undo', release });
}

function stop(state: TrialState, release: ReleaseRecord, reason: string, subjects: string[] = []) {
  return resume(record(withoutDataRule(state), release, 'stopped', reason, subjects));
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
      const undone = state.failures.findLast(isMeant);
      if (
        request.force &&
        state.good.kept &&
        state.trial === null &&
        undone?.outcome !== 'stopped' &&
        undone
      ) {
        const { kept: _, ...good } = state.good;
        return enter(
          { ...state, good },
          { phase: 'undo', release: { ...good, id: undone.id, origin: undone.origin } },
        );
      }
      const release = [state.trial?.release, appliedRelease(state), look.offered].find(isMeant);
      return release ? fail(state, release, look, request) : state;
    }
    case 'retry': {
      const failures = state.failures.filter((one) => request.origin !== '' && !isMeant(one));
      const next = { ...state, failures, ...(isMeant(look.offered) && { urgent: look.offered.id }) };
      return state.trial?.phase === 'stopped' ? resume(next) : next;
    }
    case 'accept':
      // A barred offer can have the origin of the applied release, but other objects.
      if (isMeant(appliedRelease(state)) && state.barredOffer !== request.origin)
        return pass(state, appliedRelease(state));
      return isMeant(look.offered) ? pass(state, successorOf(state, look.offered, look)) : state;
  }
}
