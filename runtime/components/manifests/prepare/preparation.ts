/** The steps before the first object of a release changes: a dry run, images, backup and snapshots. */

import { backoff } from '../../../base/backoff.ts';
import { randomBytes } from '../../../base/host/random.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { describeInvalidRules, hasGeneratedValues } from '../apply/generated/declarations.ts';
import { findMissingValue } from '../apply/generated/site-values.ts';
import type { KeeperOptions, ListContext } from '../apply/manifests-keeper.ts';
import { reasonOf } from '../apply/object-applier.ts';
import { withinSeconds } from '../handover/fingerprints.ts';
import { planHandovers } from '../handover/plan-handovers.ts';
import type { Handover } from '../handover/record.ts';
import { annotationOf, eventsOf, helmReleaseAnnotation } from '../objects/annotations.ts';
import { asUpgrade } from '../objects/forms.ts';
import { isAboutSecret } from '../objects/object-key.ts';
import { changedWorkloads } from '../objects/workloads.ts';
import { beforeRecreate, fitManifest } from '../plan/fit-manifest.ts';
import { isJob } from '../plan/job-runs.ts';
import { isCreatedOnce } from '../plan/kept-fields.ts';
import { observe } from '../plan/observe.ts';
import { isTask } from '../plan/plan-hook.ts';
import { holdsData } from '../plan/plan-manifests.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import type { ReleaseRecord } from '../state/state.ts';
import { refusalFinding } from '../trial/assess-release.ts';
import type { Finding, TrialObservation } from '../trial/observation.ts';
import { readRules } from '../trial/read-rules.ts';
import { incomparableAspects } from '../trial/serving.ts';
import { findAbandoned, findOutdatedClones } from './abandoned-claims.ts';
import { claimsAtRisk, claimsToCopy } from './listed-claims.ts';

type Prepared = Pick<
  TrialObservation,
  'refusals' | 'awaitedImage' | 'awaitedBackup' | 'changed' | 'snapshots' | 'handovers'
>;

export const unprepared: Prepared = { refusals: null, awaitedImage: null, awaitedBackup: null, changed: [] };

const backupRetryMilliseconds = 600_000;
const backingUp = 'A backup is being made first.';
const snapshotRetryMilliseconds = { first: 10_000, max: 600_000 };

interface Moment {
  /** Whether the running release has had its time to start, which the hooks of a backup need. */
  readonly isCalm: boolean;
  readonly mayBegin: (prepared: Prepared) => boolean;
  /** Returns the objects of the release that an undo would bring back. */
  readonly readGood: () => Promise<readonly ApiObject[]>;
  readonly unproven: ReleaseRecord | null;
}

/** One leader's work for one release. The next leader begins again, so no backup or snapshot is old. */
export class Preparation {
  readonly #context: ListContext;
  readonly #applied: readonly ApiObject[];
  #refusals: readonly Finding[] | null = null;
  #backup: { readonly wait: string | null; readonly dueAt: number } = { wait: backingUp, dueAt: -Infinity };
  /** The ID of the snapshots that are being made, or that are complete. */
  snapshotSet = '';
  /** Why the last attempt to make the snapshots has failed. */
  snapshotFailure: string | null = null;
  #snapshots: Prepared['snapshots'] | 'due' = 'due';
  #attempts = { count: 0, dueAt: -Infinity };
  /** The IDs of the copies for the handovers. */
  readonly handoverSets = new Set<string>();
  #handovers: Prepared['handovers'] | 'due' | 'copying' = 'due';

  constructor(context: ListContext, applied: ManifestList) {
    this.#applied = asUpgrade(applied.objects);
    this.#context = context;
  }

  async look({ images, rules }: ReleaseRecord, list: ManifestList, moment: Moment): Promise<Prepared> {
    const { clock } = this.#context;
    const { isCalm, mayBegin } = moment;
    const objects = asUpgrade(list.objects);
    this.#refusals ??= [
      ...(await findRefusals(this.#context, objects)),
      ...(await this.#findAbandoned(objects)),
    ];
    const [awaitedImage = null] = await this.#context.site.awaitedImages(images);
    if (rules.backupFirst && isCalm && clock.now() >= this.#backup.dueAt) void this.#backUp(objects);
    const prepared = {
      refusals: this.#refusals,
      awaitedImage,
      changed: changedWorkloads(this.#applied, objects),
      incomparable: incomparableAspects(
        this.#applied,
        objects,
        this.#context.informers.of(resources.pods).lister.all(),
        this.#context.clock.wallNow(),
      ),
      awaitedBackup: rules.backupFirst ? this.#backup.wait : null,
    };
    if (prepared.awaitedBackup !== null) return prepared;
    if (this.#handovers === 'due' && isCalm && mayBegin(prepared))
      await this.#planHandovers(rules, objects, moment);
    if (this.#handovers === 'due') return { ...prepared, awaitedBackup: 'Its PVCs are examined first.' };
    if (this.#handovers === 'copying') return { ...prepared, awaitedBackup: 'Its PVCs are copied first.' };
    const planned = { ...prepared, handovers: this.#handovers };
    if (!(rules.snapshotFirst || rules.undoData)) return planned;
    if (this.#snapshots !== 'due') return { ...planned, snapshots: this.#snapshots };
    // The snapshots come last, because going back to them discards all later writes.
    if (isCalm && mayBegin(prepared) && clock.now() >= this.#attempts.dueAt)
      void this.#takeSnapshots(objects);
    return { ...prepared, awaitedBackup: this.snapshotFailure ?? 'Its PVCs get snapshots first.' };
  }

  async #planHandovers(
    { undo, undoData, snapshotFirst, trialSeconds }: ReleaseRecord['rules'],
    objects: readonly ApiObject[],
    { readGood, unproven }: Moment,
  ): Promise<void> {
    const { client } = this.#context;
    const canGuard = await this.#context.site.guardsData();
    const { items } = await client.list({ ...resources.persistentVolumeClaims, namespace: '' });
    // These rules have decided already what becomes of the data.
    const isGuarded = canGuard && undo !== 'always' && !undoData;
    const isDone = (claim: string) =>
      unproven?.data?.handovers.some((one) => one.claim === claim && one.done);
    // A second copy could take the room that the demanded snapshots wait for.
    const ofRule = snapshotFirst ? 'The snapshots of snapshotFirst go back only on a command.' : '';
    const planned = (isGuarded ? planHandovers(asUpgrade(await readGood()), objects, items) : []).map(
      (one) => ({
        ...one,
        lack: isDone(one.claim) ? 'An earlier release has it.' : ofRule || one.lack,
      }),
    );
    const hasCopies = planned.some(({ lack }) => lack === '');
    this.#handovers = hasCopies ? 'copying' : canGuard ? planned : undefined;
    if (hasCopies) void this.#beginCopies(planned, trialSeconds);
  }

  /** A claim without room or time for its copy is handed over without one, and spoils no other claim's. */
  async #beginCopies(planned: readonly Handover[], limitSeconds: number): Promise<void> {
    const { clock } = this.#context;
    const end = clock.now() + limitSeconds * 1_000;
    const handovers: Handover[] = [];
    for (const one of planned) {
      const id = randomBytes(5).toString('hex');
      this.handoverSets.add(id);
      const begin = async (signal: AbortSignal) =>
        (await this.#context.site.snapshots()).beginSnapshots(
          { id, claims: [one.claim] },
          this.#context.inventory,
          signal,
        );
      const seconds = Math.max(1, Math.round((end - clock.now()) / 1_000));
      const lack = one.lack || (await withinSeconds(this.#context, seconds, begin).then(() => '', reasonOf));
      if (lack) this.handoverSets.delete(id);
      handovers.push({ ...one, copy: lack ? null : id, lack });
    }
    this.#handovers = handovers;
  }

  async #takeSnapshots(objects: readonly ApiObject[]): Promise<void> {
    const { client, inventory, clock, signal } = this.#context;
    const { count } = this.#attempts;
    this.#attempts = { count, dueAt: Infinity };
    const id = randomBytes(5).toString('hex');
    this.snapshotSet = id;
    try {
      const { items } = await client.list({ ...resources.persistentVolumeClaims, namespace: '' });
      const set = { id, claims: claimsToCopy([...this.#applied, ...objects], items) };
      const { takeSnapshots } = await this.#context.site.snapshots();
      this.#snapshots =
        set.claims.length > 0 ? { ...set, madeAt: await takeSnapshots(set, inventory, signal) } : undefined;
      this.snapshotFailure = null;
    } catch (error) {
      this.snapshotFailure = `Its PVCs need snapshots first, and the site keeps trying. ${reasonOf(error)}`;
      this.#attempts = { count: count + 1, dueAt: clock.now() + backoff(count, snapshotRetryMilliseconds) };
    }
  }

  async #findAbandoned(objects: readonly ApiObject[]): Promise<readonly Finding[]> {
    const { items } = await this.#context.client.list({ ...resources.persistentVolumeClaims, namespace: '' });
    const bound = items.filter(({ spec }) => spec?.volumeName);
    const subjects = new Set(bound.map((claim) => `PersistentVolumeClaim ${keyOf(claim)}`));
    return [
      ...findAbandoned(this.#applied, objects, subjects),
      ...findOutdatedClones(this.#applied, objects, bound),
    ].map(({ subject, title, advice }) => ({
      subject,
      severity: 'critical',
      title,
      advice,
    }));
  }

  async #backUp(objects: readonly ApiObject[]): Promise<void> {
    this.#backup = { ...this.#backup, dueAt: Infinity };
    this.#backup = await this.#context.site.backUp(claimsAtRisk([...this.#applied, ...objects])).then(
      () => ({ wait: null, dueAt: Infinity }),
      (error: unknown) => ({
        wait: `It needs a backup first, which is tried every ten minutes. ${reasonOf(error)}`,
        dueAt: this.#context.clock.now() + backupRetryMilliseconds,
      }),
    );
  }
}

/** Returns the objects that the API would refuse, whatever else the release applies before them. */
async function findRefusals(
  { client, inventory }: KeeperOptions,
  objects: readonly ApiObject[],
): Promise<readonly Finding[]> {
  const fault =
    readRules(objects).fault ?? describeInvalidRules(objects) ?? (await findMissingValue(client, objects));
  if (fault !== null) return [{ subject: 'Rules', severity: 'warning', title: fault }];
  const { wanted } = await observe(client, objects.filter(canBeCheckedAlone(objects)), []);
  const findings: Finding[] = [];
  for (const { key, manifest, place, live } of wanted) {
    if (place === null || isDeleted(live) || (live && isCreatedOnce(manifest))) continue;
    try {
      await client.patch(place, {
        kind: 'apply',
        body: beforeRecreate(manifest, live, inventory) ?? fitManifest(manifest, live),
        force: true,
        dryRun: true,
      });
    } catch (error) {
      // A policy's refusal names no field, and the release may change that policy.
      const causes = error instanceof ApiError && error.reason === 'Invalid' ? error.details?.causes : [];
      const field = causes?.find((cause) => cause.field)?.field;
      const finding = refusalFinding({ what: key, reason: reasonOf(error) });
      if (field)
        findings.push(
          isAboutSecret(key) ? { ...finding, advice: `The API refuses its field ${field}.` } : finding,
        );
    }
  }
  return findings;
}

/**
 * Jobs are replaced, and Services can hand ports to each other. A custom kind may get a new definition, and a
 * hook may delete an object so that its immutable fields can change. Values are generated later.
 */
function canBeCheckedAlone(objects: readonly ApiObject[]): (object: ApiObject) => boolean {
  const chartOf = (object: ApiObject): string => annotationOf(object, helmReleaseAnnotation);
  const hooked = new Set(
    objects.filter((one) => isTask(one) && eventsOf(one).includes('pre-upgrade')).map(chartOf),
  );
  const defined = new Set(objects.filter(holdsData).map((one) => stringAt(one, 'spec', 'names', 'kind')));
  return (object) =>
    !isJob(object) &&
    !hasGeneratedValues(object) &&
    object.kind !== 'Service' &&
    !defined.has(object.kind) &&
    (chartOf(object) === '' || !(hooked.has(chartOf(object)) || eventsOf(object).length > 0));
}
