/** Keeps the objects of one release applied, and observes what becomes of them. */

import { backoff } from '../../../base/backoff.ts';
import type { HttpCheck } from '../../../config/release-schema.ts';
import { hasEndedByDesign } from '../../../kubernetes/api/docker-rules.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import type { Workloads } from '../../problems/application-problems.ts';
import { followWorkloads } from '../../problems/follow-workloads.ts';
import type { ListContext } from '../apply/manifests-keeper.ts';
import { ManifestsKeeper, type Round } from '../apply/manifests-keeper.ts';
import { reasonOf } from '../apply/object-applier.ts';
import { asUpgrade } from '../objects/forms.ts';
import { containersOf, isStarting } from '../objects/workloads.ts';
import type { KeepMode } from '../plan/round.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { appliedRelease, type ReleaseRecord, type TrialState, unprovenOf, watchOf } from '../state/state.ts';
import { type Assessment, assessRelease } from './assess-release.ts';
import { readRules } from './read-rules.ts';

/** The pause between two rounds if everything is applied. It is also the longest pause after an error. */
const restMilliseconds = 120_000;
/** The longest pause after an error during a trial, whose time is limited. */
const trialMilliseconds = 8_000;
/** An outdated pod of a StatefulSet is deleted when it has not been ready for this long. */
const stuckMilliseconds = { failing: 10_000, starting: 90_000 };

export class AppliedList {
  readonly id: string;
  readonly list: ManifestList;
  /** The list's objects in their forms for an upgrade. */
  readonly objects: readonly ApiObject[];
  readonly #keptId: string | undefined;
  readonly #context: ListContext;
  readonly #keeper: ManifestsKeeper;
  readonly #checks: readonly HttpCheck[];
  readonly #workloads: () => Workloads | null;
  #last: { readonly mode: KeepMode; readonly round: Round; readonly failures: number } | null = null;
  /** The sum of each pod's restarts, by its UID. */
  #restarts = new Map<string | undefined, number>();
  #stuckSince = new Map<string, number>();
  /** Whether a Job has ended since the last round began. */
  hasJobEnded = false;
  /** The time of the next round. */
  dueAt = 0;

  constructor(context: ListContext, { id, kept }: ReleaseRecord, list: ManifestList) {
    this.id = id;
    this.#keptId = kept?.id;
    this.list = list;
    this.objects = asUpgrade(list.objects);
    this.#context = context;
    this.#keeper = new ManifestsKeeper(context);
    this.#checks = readRules(list.objects).rules.checks;
    this.#workloads = followWorkloads(context);
  }

  isOf({ id, kept }: ReleaseRecord): boolean {
    return id === this.id && kept?.id === this.#keptId;
  }

  /** Runs a round if one is due. Returns null while the health of the site is not known. */
  async step(state: TrialState): Promise<Assessment | null> {
    const { client, site, inventory } = this.#context;
    const round = await this.#keep(state);
    const checked = await site.check(inventory, this.#checks);
    const [health, workloads] = [await site.health(), this.#workloads()];
    if (health === null || workloads === null) return null;
    const { earlierRuns } = appliedRelease(state);
    const own = (round.tasks ?? []).filter(({ run }) => !earlierRuns.some((one) => one.startsWith(run)));
    const assessment = assessRelease({
      objects: this.list.objects,
      round,
      // An informer may lack a new Job, which would look as if it had finished and deleted itself.
      tasks: await Promise.all(own.map(async (task) => ({ task, live: await client.find(task.place) }))),
      workloads,
      health: [...checked, ...health],
      foreignBefore: watchOf(state)?.foreign ?? null,
      changed: watchOf(state)?.changed ?? [],
      restarted: this.#findRestarted(workloads.pods),
    });
    await this.#deleteStuck(assessment.stuck);
    for (const { metadata = {} } of assessment.stuckJobs) {
      const { namespace = '', name = '', uid = '' } = metadata;
      const options = { uid, propagation: 'Background' } as const;
      await perform(client, { kind: 'remove', ref: { ...resources.jobs, namespace, name }, options });
    }
    return assessment;
  }

  async #keep(state: TrialState): Promise<Round> {
    const { trial } = state;
    const { clock } = this.#context;
    const mode = modeOf(state);
    const isDue = clock.now() >= this.dueAt || (this.hasJobEnded && !this.#last?.round.isDone);
    if (this.#last?.mode === mode && !isDue && !(await this.#keeper.hasNewOwnValues()))
      return this.#last.round;
    this.hasJobEnded = false;
    const round = await this.#keeper.keep(this.list, mode);
    const failures = round.isDone || round.hasAdvanced ? 0 : (this.#last?.failures ?? 0) + 1;
    // A Job waits for its earlier run to end.
    const isDone = round.isDone && !round.tasks?.some(({ recorded }) => recorded === 'due');
    const longest =
      trial?.phase === 'watch' || trial?.phase === 'undo' ? trialMilliseconds : restMilliseconds;
    const retryMilliseconds = round.isDone ? longest : backoff(failures, { first: 500, max: longest });
    this.dueAt = clock.now() + (isDone ? restMilliseconds : retryMilliseconds);
    this.#last = { mode, round, failures };
    return round;
  }

  #findRestarted(pods: readonly Pod[]): readonly Pod[] {
    const before = this.#restarts;
    const count = (pod: Pod): number =>
      containersOf(pod).reduce((sum, one) => sum + (one.restartCount ?? 0), 0);
    this.#restarts = new Map(pods.map((pod) => [pod.metadata?.uid, count(pod)]));
    const hasCrashed = (pod: Pod): boolean =>
      containersOf(pod).some((one) => one.restartCount > 0 && !hasEndedByDesign(pod, one));
    return pods.filter((pod) => count(pod) > (before.get(pod.metadata?.uid) ?? Infinity) && hasCrashed(pod));
  }

  async #deleteStuck(pods: readonly Pod[]): Promise<void> {
    const { clock, log } = this.#context;
    const before = this.#stuckSince;
    this.#stuckSince = new Map();
    for (const pod of pods) {
      const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
      const since = before.get(uid) ?? clock.now();
      this.#stuckSince.set(uid, since);
      if (clock.now() - since < stuckMilliseconds[isStarting(pod) ? 'starting' : 'failing']) continue;
      await this.#context.client.remove({ ...resources.pods, namespace, name }, { uid }).then(
        () =>
          log.info({ pod: `${namespace}/${name}` }, 'deleted an outdated pod that held up its StatefulSet'),
        (error: unknown) =>
          log.warn({ pod: `${namespace}/${name}` }, `an outdated pod stays: ${reasonOf(error)}`),
      );
    }
  }
}

function modeOf(state: TrialState): KeepMode {
  if (unprovenOf(state)) return 'trial';
  if (state.trial?.phase === 'prune') return 'pruning';
  return state.isRestored ? 'restored' : 'proven';
}
