/**
 * Follows one list of manifests on the leading node: keeps the release in force applied, and gives each new
 * release a trial. `trial/plan-trial.ts` decides. A decision is stored before any object changes, so another
 * leader can continue at any point.
 */

import { isDeepStrictEqual } from 'node:util';
import { backoff } from '../../base/backoff.ts';
import { messageOf } from '../../base/message-of.ts';
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import type { Input } from '../../base/repeat.ts';
import { repeat, Trigger } from '../../base/repeat.ts';
import { stringifyJson } from '../../kubernetes/api/schemas/json-text.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { labelDroppedClaims } from './apply/dropped-claims.ts';
import { inventoryRef } from './apply/inventory.ts';
import type { KeeperOptions } from './apply/manifests-keeper.ts';
import { reasonOf } from './apply/object-applier.ts';
import { DataGuard } from './handover/guard.ts';
import { isFinished } from './plan/job-runs.ts';
import { Preparation, unprepared } from './prepare/preparation.ts';
import type { ManifestList } from './read/manifest-list.ts';
import { judgeTasks } from './rollback/judge-tasks.ts';
import { type DataOutcome, planKept, unseenOutcome } from './rollback/kept-objects.ts';
import { returnData, returnHandovers, settleSnapshots } from './rollback/return-data.ts';
import {
  appliedRelease,
  type ReleaseRecord,
  type TrialState,
  unprovenOf,
  unprovenRelease,
} from './state/state.ts';
import { loadRelease, recordOf } from './state/stored-trial.ts';
import { type Offer, TrialStore } from './state/trial-store.ts';
import { AppliedList } from './trial/applied-list.ts';
import type { Assessment } from './trial/assess-release.ts';
import { countedFindings, findStarting, objectIn, type TrialObservation } from './trial/observation.ts';
import { endDataReturn } from './trial/outcomes.ts';
import { imageToAwait, planTrial } from './trial/plan-trial.ts';
import { startedRuns } from './trial/tasks.ts';
import { type Differences, trackBaseline } from './trial/track-baseline.ts';
import type { TrialSite } from './trial/trial-site.ts';

export interface ManifestsOptions extends KeeperOptions {
  /** Returns the manifests that are offered now; null if this node must not apply any. */
  readonly list: () => Promise<ManifestList | null>;
  /** Announces changes of `list`, which is also read regularly. */
  readonly watches?: readonly Input[];
  readonly site: TrialSite;
  /** Returns why no new release may begin at this time of day, as a sentence; otherwise null. */
  readonly closedWindow?: () => string | null;
  /** Set if new manifests arrive with a restart of a machine. */
  readonly restarts?: {
    readonly calmSeconds: number;
    /** Whether a machine is away or on trial. */
    readonly isDisturbed: () => boolean;
    /** Returns the applied list, if the cluster has no state of trials. */
    readonly earlier: () => Promise<ManifestList | null>;
  };
  /** Called with the release in force, before its objects are applied. */
  readonly onApplied?: (list: ManifestList) => Promise<void>;
}

const busyMilliseconds = 2_000;
const restMilliseconds = 30_000;
/** The timers are stored this often: during a trial, and while a postponed release waits. */
const checkpointSeconds = { trial: 15, rest: 300 };
const calmSeconds = 15;
/** Shorter work extends no trial, or an autoscaler could keep a bad release on trial. */
const longWorkSeconds = 10;
const maxSilentFailures = 4;

/** Runs until `context.signal` aborts. */
export async function runManifests(context: ControllerContext, options: ManifestsOptions): Promise<void> {
  const { signal, clock, log } = context;
  const follower = new ReleaseFollower({ ...context, ...options });
  let failures = 0;
  await repeat({ clock, signal, watches: [follower.changes, ...(options.watches ?? [])] }, async () => {
    let problems: readonly Problem[] = [];
    const wanted = await follower.step().catch((error: unknown) => {
      if (failures >= maxSilentFailures) problems = follower.explain(error);
      log[failures === maxSilentFailures ? 'warn' : 'debug'](
        { error: messageOf(error) },
        'the manifests wait for the next attempt',
      );
      return null;
    });
    options.site.show(options.inventory, [...problems, ...follower.problems()]);
    failures = wanted === null ? failures + 1 : 0;
    return wanted ?? backoff(failures, { first: 500, max: restMilliseconds / 3 });
  });
  options.site.show(options.inventory, []);
  await options.site.check(options.inventory, []);
}

class ReleaseFollower {
  readonly #context: ControllerContext & ManifestsOptions;
  readonly #store: TrialStore;
  readonly #guard: DataGuard;
  /** Fires when a pod may wait for the next step, or a Job has ended for which objects may wait. */
  readonly changes = new Trigger();
  #offer: Offer | null = null;
  #comparison = { ids: '', isRevert: false };
  #applied: AppliedList | null = null;
  #preparation: Preparation | null = null;
  #differences: Differences = new Map();
  #unready: readonly string[] = [];
  #lookedAt: number | null = null;
  #ledSeconds = 0;
  /** For how long the release has been at work without a break. */
  #workedSeconds = 0;
  /** The value of `#ledSeconds` when the last long work ended. */
  #workEnd: number | null = null;

  constructor(context: ControllerContext & ManifestsOptions) {
    this.#context = context;
    this.#store = new TrialStore(context);
    this.#guard = new DataGuard(context, this.changes.fire);
    context.informers.of(resources.jobs).listen(({ old, next }) => {
      if (context.signal.aborted || this.#applied === null || !isFinished(next) || isFinished(old)) return;
      this.#applied.hasJobEnded = true;
      this.changes.fire();
    });
  }

  /** Returns the pause before the next step; null if there was nothing to work on. */
  async step(): Promise<number | null> {
    const { signal, clock } = this.#context;
    const list = await this.#context.list();
    if (list === null) return null;
    if (list.objects !== this.#offer?.list.objects || list.origin !== this.#offer.list.origin)
      this.#offer = { list, release: recordOf(list) };
    const offer = this.#offer;
    const stored = await this.#store.read(offer);
    if (stored === null) return null;
    const applied = await this.#switchTo(appliedRelease(stored), offer);
    const state = await this.#guard.step(stored, applied.objects);
    if (state === null) return busyMilliseconds / 4;
    if (state !== stored) await this.#store.write(state, offer, 0);
    await this.#guard.settleGates(state, applied.objects);
    if (state.dataReturn !== undefined) return await this.#returnData(state, offer, applied);
    const assessment = await applied.step(state);
    if (assessment === null || signal.aborted) return busyMilliseconds;
    this.#unready = assessment.unready;
    await settleSnapshots(this.#context, this.#keptSnapshots(state));
    const evidence = { context: this.#context, pods: this.#guard.pods };
    const { judged, ...tasks } = await judgeTasks(evidence, state, applied.objects, assessment);
    const findings = [...assessment.findings, ...this.#guard.findings(state)];
    const look = await this.#observe(state, offer, applied.list, { ...assessment, ...tasks, findings });
    const planned = await this.#withLog(state, planTrial(this.#track(judged, look), look), assessment);
    const next = await this.#withKept(judged, planned, applied, offer);
    await this.#labelDropped(applied, appliedRelease(next), offer);
    await this.#store.write(next, offer, checkpointSeconds[next.trial ? 'trial' : 'rest']);
    if (next.trial?.phase !== state.trial?.phase || !applied.isOf(appliedRelease(next))) return 0;
    if (next.dataReturn !== undefined) return 0;
    const isBusy = next.trial
      ? next.trial.phase !== 'stopped'
      : this.#differences.size > 0 || (!next.baseline && this.#ledSeconds < 120);
    return Math.max(0, Math.min(applied.dueAt - clock.now(), isBusy ? busyMilliseconds : restMilliseconds));
  }

  /** A release that has passed gives its snapshots up if those for the next one may need their room. */
  #keptSnapshots(state: TrialState): readonly (string | undefined)[] {
    const { snapshotSet, snapshotFailure, handoverSets = [] } = this.#preparation ?? {};
    const { snapshots, data } = appliedRelease(state);
    const isGivenUp = snapshotFailure && unprovenOf(state) === null;
    const copies = data?.handovers.flatMap(({ copy }) => copy ?? []) ?? [];
    return [snapshotSet, isGivenUp ? undefined : snapshots?.id, ...handoverSets, ...copies];
  }

  /** Adds the keys and rights that do not go back to a state that begins an undo. */
  async #withKept(
    before: TrialState,
    next: TrialState,
    applied: AppliedList,
    offer: Offer,
    outcome?: DataOutcome,
  ): Promise<TrialState> {
    if (next.trial?.phase !== 'undo' || next.good.id === applied.id) return next;
    const release = appliedRelease(before);
    const data = release.data && (await this.#guard.pods.review(release.data, applied.objects, true));
    const failed = { ...release, ...(data && { data }) };
    const { objects: earlier } = await this.#store.loadApplied(next.good, offer);
    const objects = planKept(
      { earlier, failed: applied.objects },
      failed,
      outcome ?? unseenOutcome(failed),
      this.#unready,
    );
    return { ...next, good: await this.#store.keep(next.good, objects) };
  }

  async #returnData(state: TrialState, offer: Offer, applied: AppliedList): Promise<number> {
    const back = unprovenOf(state) ? state.good : (state.previous ?? state.good);
    const lists = { failed: applied.list, earlier: await this.#store.load(back.id, offer) };
    const release = appliedRelease(state);
    const { handovers, subjects = [] } = state.dataReturn ?? {};
    const result =
      handovers && release.data
        ? await returnHandovers(this.#context, release.data, {
            lists,
            hasConsent: handovers === 'asked',
          })
        : await returnData(this.#context, release, { lists, subjects });
    if (result.kind === 'pending') return busyMilliseconds / 2;
    const next = await this.#withKept(state, endDataReturn(state, result), applied, offer, result.outcome);
    await this.#labelDropped(applied, appliedRelease(next), offer);
    await this.#store.write(next, offer, 0);
    // The deleted workloads must be applied at once, whichever release goes on.
    this.#applied = null;
    this.#lookedAt = null;
    return 0;
  }

  problems(): readonly Problem[] {
    const advice = this.#preparation?.snapshotFailure;
    const origin = this.#offer?.list.origin;
    const title = `The release of ${origin} is not applied yet.`;
    return advice ? [problemOf('ReleaseWaiting', `Release ${origin} (snapshots)`, { title, advice })] : [];
  }

  /** Describes an error of `step`, such as a full datastore. */
  explain(error: unknown): readonly Problem[] {
    if (this.#offer === null) return [];
    const { origin } = this.#offer.list;
    const title = `The release of ${origin} cannot be stored or applied.`;
    const advice = `It continues when this is solved: ${reasonOf(error)}`;
    return [problemOf('ReleaseWaiting', `Release ${origin}`, { title, advice })];
  }

  async #switchTo(release: ReleaseRecord, offer: Offer): Promise<AppliedList> {
    if (this.#applied?.isOf(release)) return this.#applied;
    const list = await this.#store.loadApplied(release, offer);
    await this.#context.onApplied?.(list);
    this.#applied = new AppliedList(this.#context, release, list);
    return this.#applied;
  }

  /** Runs before the decision is stored, so that the next leader repeats it. A failure holds up no undo. */
  async #labelDropped(applied: AppliedList, { id }: ReleaseRecord, offer: Offer): Promise<void> {
    if (id === applied.id) return;
    const { objects } = await this.#store.load(id, offer);
    await labelDroppedClaims(this.#context.client, applied.list.objects, objects).catch((error: unknown) =>
      this.#context.log.warn({ error: messageOf(error) }, 'the PVCs that a release drops were not labelled'),
    );
  }

  async #observe(
    state: TrialState,
    offer: Offer,
    applied: ManifestList,
    assessment: Assessment,
  ): Promise<TrialObservation> {
    const { client, inventory, site, restarts, clock } = this.#context;
    const { trial } = state;
    const { release, list } = offer;
    // A longer gap is time without a quorum, which says nothing about a release.
    const elapsedSeconds = Math.min(clock.now() - (this.#lookedAt ?? Infinity), 2 * restMilliseconds) / 1000;
    const times = {
      elapsedSeconds: Math.max(0, elapsedSeconds),
      calmSeconds: restarts?.calmSeconds ?? calmSeconds,
    };
    this.#lookedAt = clock.now();
    this.#ledSeconds += times.elapsedSeconds;
    if (!assessment.isWorking && this.#workedSeconds >= longWorkSeconds) this.#workEnd = this.#ledSeconds;
    this.#workedSeconds = assessment.isWorking ? this.#workedSeconds + times.elapsedSeconds : 0;
    const isPreparing = trial?.phase === 'prepare' && trial.release.id === release.id;
    this.#preparation = isPreparing ? (this.#preparation ?? new Preparation(this.#context, applied)) : null;
    const isCalm = findStarting(state, release, { ...assessment, ...times }) === undefined;
    const mayBegin = (prepared: Pick<TrialObservation, 'refusals' | 'awaitedImage'>): boolean =>
      imageToAwait(state, prepared) === null &&
      countedFindings(state, release, prepared.refusals ?? []).length === 0;
    const readGood = async () => (await this.#store.loadApplied(state.good, offer)).objects;
    const moment = { isCalm, mayBegin, readGood, unproven: unprovenRelease(state) };
    return {
      ...assessment,
      ...times,
      ...((await this.#preparation?.look(release, list, moment)) ?? unprepared),
      offered: release,
      closedWindow: this.#context.closedWindow?.() ?? undefined,
      wallMilliseconds: clock.wallNow(),
      isRevert: await this.#isRevert(state, offer),
      request: this.#store.request,
      ledSeconds: this.#ledSeconds,
      restedSeconds: this.#workEnd === null || assessment.isWorking ? null : this.#ledSeconds - this.#workEnd,
      absent: trial ? await site.absent() : [],
      runs: startedRuns(await client.find(inventoryRef(inventory))),
    };
  }

  /** Whether somebody has published the earlier manifests again, which is a rollback. */
  async #isRevert(state: TrialState, { release, list }: Offer): Promise<boolean> {
    const { client, inventory, closedWindow } = this.#context;
    const back = unprovenOf(state) ? state.good : state.previous;
    if (!closedWindow || back === null || release.id === appliedRelease(state).id) return false;
    const ids = `${back.id} ${release.id}`;
    if (ids !== this.#comparison.ids) {
      const earlier = await loadRelease(client, inventory, back.id);
      const contentOf = (one: ManifestList | null) => stringifyJson([one?.objects, one?.settings]);
      this.#comparison = { ids, isRevert: contentOf(earlier) === contentOf(list) };
    }
    return this.#comparison.isRevert;
  }

  #track(state: TrialState, look: TrialObservation): TrialState {
    const { restarts } = this.#context;
    if (state.trial !== null) return state;
    const isDisturbed = restarts?.isDisturbed() || (look.offered.id !== state.good.id && !state.scheduled);
    const { baseline, differences } = trackBaseline(state.baseline, this.#differences, look, isDisturbed);
    this.#differences = differences;
    return { ...state, baseline };
  }

  /** Adds the last lines of the failed container to a new failure. */
  async #withLog(
    before: TrialState,
    next: TrialState,
    { findings, podsOf }: Assessment,
  ): Promise<TrialState> {
    const failure = next.failures.at(-1);
    const release = appliedRelease(before);
    const isNew =
      failure?.id === release.id && !before.failures.some((one) => isDeepStrictEqual(one, failure));
    if (!isNew && next.dataReturn === undefined) return next;
    const subjects = new Set(countedFindings(before, release, findings).map(({ subject }) => subject));
    const pods = [...subjects].flatMap((subject) => podsOf.get(objectIn(subject)) ?? []);
    const log = await this.#context.site.lastLines(pods);
    if (next.dataReturn !== undefined) return { ...next, dataReturn: { ...next.dataReturn, log } };
    return { ...next, failures: next.failures.map((one) => (one === failure ? { ...one, log } : one)) };
  }
}
