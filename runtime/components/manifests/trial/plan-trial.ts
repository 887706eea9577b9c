/**
 * Decides the next state of a list's releases: when a trial begins, and whether it passes or fails.
 * `outcomes.ts` has the changes of the state that end a trial. Pure.
 */

import { compareVersions } from '../../../base/version-order.ts';
import { type Baseline, baselineOf } from '../../problems/regressions.ts';
import { awaitUndo, forgetRepaired } from '../rollback/judge-undo.ts';
import { isHeldBack } from '../rollback/restored-data.ts';
import {
  appliedRelease,
  barrierSince,
  newWatch,
  type PreparingTrial,
  type TrialState,
  unprovenOf,
  unprovenRelease,
  type Watch,
  type WatchingTrial,
} from '../state/state.ts';
import {
  aspectOf,
  countedFindings,
  explainFindings,
  type Finding,
  findStarting,
  objectIn,
  type TrialObservation,
} from './observation.ts';
import {
  enter,
  fail,
  obey,
  pass,
  resume,
  returnsByRule,
  successorOf,
  withBarrier,
  withoutDataRule,
} from './outcomes.ts';
import { withSchedule } from './plan-window.ts';

/** A release that is visibly at work gets this many times its `trialSeconds`. */
const workFactor = 6;
/** After a long start or pull, pods get this long to become ready, but at most `trialSeconds`. */
const readySeconds = 120;
/**
 * A release is applied after this time even if a machine lacks an image, so that one full disk blocks no
 * repair.
 */
const imagesSeconds = 1_800;
/** After a power cut, pods get this long to start, even if the release's time is over. */
const restartSeconds = 180;
const maxBystanderExcuses = 2;
/**
 * The pauses before further attempts of a postponed release. After the last one, only an operator retries.
 */
export const retrySeconds = [600, 3_600, 14_400, 43_200, 86_400, 259_200] as const;

export function planTrial(before: TrialState, look: TrialObservation): TrialState {
  const marked = withBarrier(
    before,
    look.changingTask && `${look.changingTask} has run, and may have changed data`,
  );
  const state = {
    ...withSchedule(forgetRepaired(marked, look), look),
    barredOffer: isBarredFallback(marked, look) ? look.offered.origin : null,
  };
  const { trial } = state;
  if (trial?.phase === 'undo') return awaitUndo(state, trial.release, look);
  if (look.request !== null && look.request.id !== state.handled) return obey(state, look, look.request);
  if (look.offered.id !== trial?.release.id) {
    const next = considerOffer(state, look);
    if (next !== state || trial === null) return next;
  }
  if (trial === null) return state;
  return trial.phase === 'prepare' ? prepare(state, trial, look) : watch(state, trial, look);
}

/** Returns the same state if the offer changes nothing. */
function considerOffer(state: TrialState, look: TrialObservation): TrialState {
  const { offered } = look;
  const { good, trial } = state;
  const unproven = unprovenRelease(state);
  if (trial?.phase === 'prepare') return resume(state);
  if (offered.id === good.id && unproven === null) return forgetWithdrawn(state);
  if (state.barredOffer !== null) return state;
  const canUndo = returnsByRule(state) || (unproven?.barrier === null && look.runningTask === null);
  if (offered.id === good.id && unproven !== null && canUndo)
    return fail(state, unproven, look, { reason: 'It is no longer offered.', outcome: 'postponed' });
  const failure = state.failures.find(({ id }) => id === offered.id);
  if (failure !== undefined) {
    const pauseSeconds = retrySeconds[failure.attempts - 1];
    if (failure.outcome !== 'postponed' || pauseSeconds === undefined || trial !== null) return state;
    if (state.timers.waited < pauseSeconds) return count(state, look, pauseSeconds);
  }
  if (state.scheduled) return state;
  return enter(state, { phase: 'prepare', release: offered, reason: '', unproven: unprovenOf(state) });
}

/**
 * An older image is offered when the last machine with the newer one is removed, or starts its other slot.
 */
function isBarredFallback(state: TrialState, { offered }: TrialObservation): boolean {
  if (isHeldBack(state, offered)) return true;
  const { version } = appliedRelease(state);
  if (!version || !offered.version || compareVersions(offered.version, version) >= 0) return false;
  // A damaged slot or a removed machine is no reason to give months of data to an older program.
  const isBeforeGood = compareVersions(offered.version, state.good.version ?? offered.version) < 0;
  return barrierSince(state, offered.version) !== null || unprovenOf(state) === null || isBeforeGood;
}

/** A source that offers the good release again has withdrawn the bad one. Machines only fall back. */
function forgetWithdrawn(state: TrialState): TrialState {
  return { ...state, failures: state.failures.filter(({ version }) => version !== null) };
}

function prepare(before: TrialState, trial: PreparingTrial, look: TrialObservation): TrialState {
  // The next window begins anew, so that backup and snapshots are fresh.
  if (before.scheduled) return resume(before);
  const { release } = trial;
  const state = count(before, look, imagesSeconds);
  const wait = (reason: string): TrialState => ({ ...state, trial: { ...trial, reason } });
  const starting = findStarting(state, release, look);
  if (starting) return wait(`The running release gets time to start. ${starting.title}`);
  if (look.refusals === null) return wait('Its objects are being checked.');
  const baseline = chooseBaseline(state, look);
  const refusals = countedFindings({ ...state, baseline }, release, look.refusals);
  if (refusals.length > 0)
    return fail(state, release, look, {
      reason: `None of its objects was applied. ${explainFindings(refusals)}`,
    });
  const image = imageToAwait(state, look);
  if (image !== null) return wait(image);
  if (look.awaitedBackup !== null) return wait(look.awaitedBackup);
  // If something has just broken, a missing machine may be the cause. That excuses only the first attempt,
  // unless a changed workload is down already: no release could pass then.
  const isExcused = state.failures.some(({ id }) => id === release.id)
    ? look.findings.some(
        ({ subject, severity }) => severity === 'critical' && look.changed.includes(objectIn(subject)),
      )
    : countedFindings({ ...state, baseline }, release, look.findings).length > 0;
  const absent = trial.unproven === null && isExcused ? [] : [...look.absent];
  const changed = [...new Set([...look.changed, ...(trial.unproven?.watch.changed ?? [])])];
  const wasInterrupted = trial.unproven?.watch.wasInterrupted ?? false;
  const excused = Object.fromEntries(
    (look.incomparable ?? []).map((subject) => [subject, 'warning'] as const),
  );
  return enter(
    { ...state, baseline: { ...baseline, ...excused } },
    {
      phase: 'watch',
      release: successorOf(state, release, look),
      reason: 'Its objects are being applied.',
      watch: { ...newWatch, absent, foreign: look.foreign, wasInterrupted, changed },
    },
  );
}

export function imageToAwait({ timers }: TrialState, look: Pick<TrialObservation, 'awaitedImage'>) {
  return timers.waited < imagesSeconds ? look.awaitedImage : null;
}

/**
 * A repair is compared with the good release, or one with the same fault would pass. But a stopped release
 * may have stayed for weeks, and what else has broken in that time must not hold its repair up.
 */
function chooseBaseline(state: TrialState, look: TrialObservation): Baseline {
  const findings = look.findings.filter(({ subject }) => subject !== aspectOf(objectIn(subject), 'template'));
  const { baseline, failures } = state;
  const unproven = unprovenRelease(state);
  if (baseline === null) return baselineOf(findings);
  const stopped = failures.find(({ id, outcome }) => id === unproven?.id && outcome === 'stopped');
  // A bystander that is still broken after an undo was not broken by this release.
  if (unproven === null && failures.some(({ id }) => id === look.offered.id))
    return {
      ...baseline,
      ...baselineOf(findings.filter(({ subject }) => look.bystanders.includes(subject))),
    };
  if (stopped === undefined) return baseline;
  return {
    ...baseline,
    ...baselineOf(findings.filter(({ subject }) => !stopped.subjects.includes(objectIn(subject)))),
  };
}

function watch(before: TrialState, last: WatchingTrial, look: TrialObservation): TrialState {
  const { release } = last;
  const { trialSeconds, stableSeconds } = release.rules;
  const limitSeconds = Math.max(trialSeconds * (look.isWorking ? workFactor : 1), look.deadlineSeconds);
  const findings = countedFindings(before, release, look.findings);
  const lost = look.absent.find((one) => !last.watch.absent.includes(one));
  const trial = {
    ...last,
    watch: extendWatch(last.watch, look, lost !== undefined),
    reason: findings[0]?.title ?? `It is healthy, and must stay so for ${stableSeconds} seconds.`,
  };
  const { progress, succeededTasks, wasInterrupted } = trial.watch;
  const hasAdvanced = succeededTasks > last.watch.succeededTasks || progress > last.watch.progress;
  const waited = hasAdvanced ? 0 : count(before, look, 2 * limitSeconds).timers.waited;
  const healthy = findings.length === 0 ? before.timers.healthy + look.elapsedSeconds : 0;
  const passed = pass(before, appliedRelease(before));
  if (healthy >= stableSeconds)
    return look.dropsObjects && last.phase !== 'prune'
      ? { ...passed, trial: { ...trial, phase: 'prune' } }
      : passed;
  if (last.phase === 'stopped') return { ...before, timers: { waited: 0, healthy } };
  const state = { ...before, trial, timers: { waited, healthy } };
  if (findings.length === 0) return state;
  const reason = explainFindings(findings);
  const postpone = (excuse: string, from: TrialState = state) =>
    last.phase === 'prune'
      ? passed
      : fail(from, release, look, { reason: `${reason} ${excuse}`, outcome: 'postponed' });
  if (findings[0]?.isFinal)
    return wasInterrupted && !state.failures.some(({ id }) => id === release.id)
      ? postpone('A restart or a lost connection may be the cause.')
      : fail(state, release, look, { reason });
  const hasRestarted = wasInterrupted && look.ledSeconds < restartSeconds;
  if (waited < limitSeconds * (hasRestarted ? 2 : 1)) return state;
  // While the old pods serve, an image may take as long as the uplink needs.
  if (isOnlyPulling(findings)) return withoutDataRule({ ...state, trial: { ...trial, reason } });
  if (look.restedSeconds !== null && look.restedSeconds < Math.min(readySeconds, trialSeconds)) return state;
  if (findings.some(({ isOfUplink }) => isOfUplink)) return postpone('The uplink may be the cause.');
  if (harmsOnlyBystanders(state, last, findings, look))
    return postpone('The release has not changed that workload.', withoutDataRule(state));
  return lost
    ? postpone(`The cause may be that ${lost} cannot be reached.`)
    : fail(state, release, look, { reason });
}

function extendWatch(last: Watch, look: TrialObservation, hasLoss: boolean): Watch {
  return {
    ...last,
    progress: Math.max(look.templates === last.templates ? last.progress : 0, look.progress),
    templates: look.templates,
    succeededTasks: Math.max(last.succeededTasks, look.succeededTasks),
    wasInterrupted: last.wasInterrupted || look.ledSeconds === 0 || hasLoss,
  };
}

function isOnlyPulling(findings: readonly Finding[]): boolean {
  const pulling = new Set(
    findings.filter(({ isOfUplink }) => isOfUplink).map(({ subject }) => objectIn(subject)),
  );
  return findings.every(({ subject, severity }) => severity !== 'critical' && pulling.has(objectIn(subject)));
}

/** A release can harm other people's workloads, for example by a policy. So this excuse wears off. */
function harmsOnlyBystanders(
  { failures }: TrialState,
  { phase, release, watch }: WatchingTrial,
  findings: readonly Finding[],
  { bystanders }: TrialObservation,
): boolean {
  return (
    phase === 'watch' &&
    (failures.find(({ id }) => id === release.id)?.attempts ?? 0) < maxBystanderExcuses &&
    findings.some(({ subject }) => subject in watch.foreign) &&
    findings.every(({ subject }) => bystanders.includes(subject))
  );
}

/** The timer stops at `maxSeconds`, so that a long wait writes nothing. */
function count(state: TrialState, { elapsedSeconds }: TrialObservation, maxSeconds: number): TrialState {
  const { waited, healthy } = state.timers;
  return { ...state, timers: { waited: waited < maxSeconds ? waited + elapsedSeconds : waited, healthy } };
}
