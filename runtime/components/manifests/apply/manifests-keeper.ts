/**
 * Applies the objects of one list of manifests, and reverts changes that others make to them.
 * `plan-round.ts` decides what to apply and delete. An object is applied only if it has changed since the
 * last apply, so nothing is written to an idle cluster.
 */

import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { stoppedIn } from '../../../kubernetes/controllers/writers/pending-upgrades.ts';
import { chooseObjects } from '../plan/choose-objects.ts';
import { observe } from '../plan/observe.ts';
import { gainedClaims } from '../plan/order-writers.ts';
import { holdsObjects } from '../plan/plan-helm-releases.ts';
import { type Removal, steersTraffic } from '../plan/plan-manifests.ts';
import { planRound } from '../plan/plan-round.ts';
import type { KeepMode } from '../plan/round.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { type ListedTask, listTasks } from '../trial/tasks.ts';
import type { TrialSite } from '../trial/trial-site.ts';
import { provideValues } from './generated/site-values.ts';
import {
  helmReleasesIn,
  type InventoryContent,
  inventoryRef,
  keysIn,
  makeInventory,
  type Refusal,
  runsIn,
  setIdOf,
} from './inventory.ts';
import { ObjectApplier, reasonOf } from './object-applier.ts';
import { OrphanedWebhooks } from './orphaned-webhooks.ts';
import { runHelmRelease } from './run-helm-release.ts';
import { spareData } from './spare-data.ts';
import { StoppedWriters } from './stopped-writers.ts';

export interface KeeperOptions {
  /** The name of the inventory. Each source of manifests needs its own. */
  readonly inventory: string;
  /** Returns the names of the inventories of the image and of all current sources. */
  readonly inventories: () => Promise<readonly string[]>;
  /**
   * A client with all permissions, because manifests can contain objects of any kind. The first part of its
   * user agent must be the name of the inventory, so that this name becomes the manager of the applied
   * fields.
   */
  readonly client: ApiClient;
}

/** The parts with which a leader follows one list. */
export interface ListContext<Site = TrialSite> extends ControllerContext, KeeperOptions {
  readonly site: Site;
}

/** The result of one pass over a list. */
export interface Round {
  /** Whether nothing is left to do. */
  readonly isDone: boolean;
  /** Whether a chart has come further. Its next hook then needs no long pause. */
  readonly hasAdvanced: boolean;
  readonly refusals: readonly Refusal[];
  /** The charts whose objects still wait for their hooks. */
  readonly heldCharts: readonly string[];
  /** Null if the round has failed, so that nobody knows what has run. */
  readonly tasks: readonly ListedTask[] | null;
  /** The keys of the objects that the list no longer has. */
  readonly dropped: readonly string[];
  /** The `RoundPlan.spared` of all rounds so far. */
  readonly spared: readonly string[];
}

const idle: Round = {
  isDone: true,
  hasAdvanced: false,
  refusals: [],
  heldCharts: [],
  tasks: [],
  dropped: [],
  spared: [],
};
const interrupted: Round = { ...idle, isDone: false, tasks: null };
/**
 * The inventory shows an error of the API only after this many attempts, because most errors are temporary.
 */
const maxSilentFaults = 3;

export class ManifestsKeeper {
  readonly #context: ListContext<Pick<TrialSite, 'sign'>>;
  readonly #applier: ObjectApplier;
  readonly #orphans: OrphanedWebhooks;
  /** The number of steps in a row that have ended with an error. */
  #faults = 0;
  readonly #spared = new Set<string>();

  constructor(context: ListContext<Pick<TrialSite, 'sign'>>) {
    this.#context = context;
    this.#applier = new ObjectApplier(context);
    this.#orphans = new OrphanedWebhooks(context);
  }

  async keep(list: ManifestList, mode: KeepMode): Promise<Round> {
    if (list.objects.length === 0 && !list.mayBeEmpty) return idle;
    try {
      const round = await this.#keep(list, mode);
      this.#faults = 0;
      return round;
    } catch (error) {
      this.#faults += 1;
      if (this.#faults < maxSilentFaults) throw error;
      const refusals = [
        { what: 'The manifests cannot be compared with the cluster', reason: reasonOf(error) },
      ];
      await this.#reportFault(list, refusals);
      return { ...interrupted, refusals };
    }
  }

  /** Whether a round is due, because one of the site's own values has changed. */
  hasNewOwnValues(): Promise<boolean> {
    return this.#applier.hasNewOwnValues();
  }

  async #reportFault(
    { origin, runOrigin, objects }: ManifestList,
    problems: readonly Refusal[],
  ): Promise<void> {
    const before = await this.#context.client.find(inventoryRef(this.#context.inventory));
    await this.#write(before, {
      origin,
      runOrigin,
      keys: keysIn(before),
      runs: runsIn(before),
      helmReleases: helmReleasesIn(before),
      stopped: new Set(stoppedIn(before)),
      count: objects.length,
      problems,
    });
  }

  async #keep(list: ManifestList, mode: KeepMode): Promise<Round> {
    const { origin, runOrigin, objects } = list;
    const forRuns = { ...list, origin: runOrigin ?? origin };
    const { client, inventory, clock, signal } = this.#context;
    const setId = setIdOf(inventory);
    const before = await client.find(inventoryRef(inventory));
    const knownKeys = keysIn(before);
    const { values, ...observed } = await this.#observe(forRuns, mode, before);
    const plan = planRound(forRuns, mode, {
      ...observed,
      setId,
      inventory: before,
      shared: await this.#sharedKeys(),
    });
    const { helmReleases } = plan;
    for (const key of plan.spared) this.#spared.add(key);
    const runs = new Map(plan.runs);
    const reached = new Map(helmReleases.map(({ name, progress }) => [name, progress]));
    const writers = await StoppedWriters.observe(observed, before, this.#applier.checksums);
    for (const helmRelease of helmReleases) writers.stopFor(helmRelease, helmRelease.progress.done);
    const { stopped } = writers;
    const content = {
      origin,
      runOrigin,
      keys: plan.keys,
      runs,
      helmReleases: reached,
      stopped,
      count: objects.length,
    };
    // Record new objects in the inventory before creating them. Otherwise, a node that fails between the two
    // steps would leave objects that nobody deletes later.
    const isListed = plan.keys.every((key) => knownKeys.includes(key)) && isListedIn(before, stopped);
    const problems = [...plan.problems, ...(await this.#remove(plan.urgentRemovals, mode))];
    for (const { place, body } of plan.expiries) await client.patch(place, { kind: 'merge', body });
    let hasAdvanced = false;
    let listed = isListed ? before : await this.#write(before, { ...content, problems: null });
    for (const apply of plan.applies) {
      // Stop early, because newer manifests may be waiting for this loop to end.
      if (signal.aborted) return interrupted;
      const refusals = await this.#applier.apply(apply, listed, values.get(apply.key));
      problems.push(...refusals);
      if (apply.job === undefined || refusals.length > 0) continue;
      // Record the run at once, because the Job may delete itself when it ends.
      runs.set(apply.key, apply.job.run);
      listed = await this.#write(listed, { ...content, problems: null });
    }
    writers.forgetApplied(helmReleases, problems);
    for (const helmRelease of helmReleases) {
      const awaited = await runHelmRelease(helmRelease, {
        client,
        clock,
        signal,
        setId,
        refused: problems,
        apply: (apply) => this.#applier.apply(apply, listed, values.get(apply.key)),
        record: async (progress) => {
          reached.set(helmRelease.name, progress);
          writers.stopFor(helmRelease, progress.done);
          listed = await this.#write(listed, { ...content, problems: null });
          hasAdvanced = true;
        },
      });
      if (signal.aborted) return interrupted;
      if (awaited !== null) problems.push(awaited);
    }
    // Until the new objects are applied, the old ones may still be needed. But the objects of an undone
    // release may be what breaks the site, so only their Ingresses wait, which can protect paths.
    const lacksIngress = problems.some(({ what }) => what.startsWith('Ingress.'));
    // A trial removes only policies and routes, which wait just for their successors.
    const lacksSuccessor = plan.applies.some(
      ({ key, manifest }) => steersTraffic(manifest.kind) && problems.some(({ what }) => what === key),
    );
    const removals = plan.removals.filter(({ place }) => {
      if (mode === 'restored') return !(lacksIngress && place.resource === 'ingresses');
      return mode === 'trial' ? !lacksSuccessor : problems.length === 0;
    });
    problems.push(...(await this.#remove(removals, mode)));
    await this.#write(listed, { ...content, problems });
    return {
      isDone: problems.length === 0 && plan.removals.length === 0,
      hasAdvanced,
      refusals: problems,
      heldCharts: helmReleases.filter(holdsObjects).map(({ name }) => name),
      tasks:
        mode === 'restored'
          ? []
          : listTasks(observed.wanted, helmReleases, setId, { ...content, origin: forRuns.origin }),
      dropped: observed.dropped.map(({ key }) => key),
      spared: [...this.#spared],
    };
  }

  async #observe({ origin, objects }: ManifestList, mode: KeepMode, inventory: ApiObject | null) {
    const { client } = this.#context;
    const chosen = chooseObjects(
      await observe(client, objects, keysIn(inventory)),
      origin,
      helmReleasesIn(inventory),
    );
    const values = await provideValues(chosen.wanted, {
      client,
      sign: this.#context.site.sign,
      isRestored: mode === 'restored',
    });
    this.#applier.followOwnValues(chosen.wanted, values);
    const wanted = chosen.wanted.map((one) => ({
      ...one,
      appliedVersion: this.#applier.versionOf(one.manifest, values.get(one.key)),
    }));
    const namespaces = new Set(wanted.flatMap(gainedClaims).map((claim) => claim.split('/')[0] ?? ''));
    const pods = await Promise.all(
      [...namespaces].map((namespace) => client.list({ ...resources.pods, namespace })),
    );
    return { ...chosen, wanted, values, pods: pods.flatMap(({ items }) => items) };
  }

  async #sharedKeys(): Promise<ReadonlySet<string>> {
    const { client, inventory, inventories } = this.#context;
    const others = (await inventories()).filter((name) => name !== inventory);
    return new Set(
      (await Promise.all(others.map((name) => client.find(inventoryRef(name))))).flatMap(keysIn),
    );
  }

  async #remove(removals: readonly Removal[], mode: KeepMode): Promise<readonly Refusal[]> {
    const problems: Refusal[] = [];
    if (removals.length > 0)
      await spareData(
        this.#context.client,
        new Set(removals.map(({ uid }) => uid)),
        mode === 'restored' || mode === 'trial',
      );
    for (const removal of await this.#orphans.plan(removals)) {
      const problem = await this.#removeOne(removal);
      if (problem !== null) problems.push(problem);
    }
    return problems;
  }

  async #removeOne({ key, place, uid, awaitsPods }: Removal): Promise<Refusal | null> {
    try {
      await this.#context.client.remove(place, {
        uid,
        propagation: awaitsPods ? 'Foreground' : 'Background',
      });
      this.#context.log.info({ object: key }, 'deleted an object that is no longer in the manifests');
      return null;
    } catch (error) {
      if (error instanceof ApiError && error.reason === 'NotFound') return null;
      return {
        what: key,
        reason: `It was removed from the manifests, but cannot be deleted: ${reasonOf(error)}`,
      };
    }
  }

  /** Writes the inventory if its content has changed. Returns the stored inventory. */
  async #write(before: ApiObject | null, content: InventoryContent): Promise<ApiObject> {
    const { client, inventory } = this.#context;
    const body = makeInventory(inventory, content);
    if (before !== null && hasSameTexts(before, body) && isListedIn(before, content.stopped)) return before;
    return client.patch(inventoryRef(inventory), { kind: 'apply', body, force: true });
  }
}

function isListedIn(inventory: ApiObject | null, stopped: InventoryContent['stopped'] = new Set()): boolean {
  return stoppedIn(inventory).join() === [...stopped].sort().join();
}

function hasSameTexts(live: ObjectLike<ConfigMap>, body: ObjectLike<ConfigMap>): boolean {
  const textsOf = ({ data, metadata }: typeof live) => [data, metadata.labels, metadata.annotations];
  return textsOf(body).every((texts = {}, index) =>
    Object.entries(texts).every(([name, text]) => (textsOf(live)[index]?.[name] ?? '') === text),
  );
}
