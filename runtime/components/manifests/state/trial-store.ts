/** One leader's copy of the state of a list. It writes each decision at once, and the timers now and then. */

import { isDeepStrictEqual } from 'node:util';
import { randomBytes } from '../../../base/host/random.ts';
import type { Log } from '../../../base/logging/log.ts';
import { compareImages } from '../../../cluster/backup/saved-release.ts';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { inventoryRef } from '../apply/inventory.ts';
import type { KeeperOptions } from '../apply/manifests-keeper.ts';
import { titleOf } from '../objects/references.ts';
import type { ManifestList } from '../read/manifest-list.ts';
import { withKept } from '../rollback/kept-objects.ts';
import { fitsData, isHeldBack, withRestoredData } from '../rollback/restored-data.ts';
import type { TrialSite } from '../trial/trial-site.ts';
import { describeVerdict } from './describe-verdict.ts';
import {
  appliedRelease,
  type Failure,
  firstTrialState,
  keptReleases,
  type ReleaseRecord,
  type TrialState,
  verdictsOf,
} from './state.ts';
import {
  dropReleasesExcept,
  explainUnreadable,
  isOfLaterVersion,
  loadRelease,
  recordOf,
  storeKubernetesVersion,
  trialStateIn,
  writeTrial,
} from './stored-trial.ts';
import { requestIn, type TrialRequest, trialRef, verdictsIn } from './verdicts.ts';

export interface Offer {
  readonly release: ReleaseRecord;
  readonly list: ManifestList;
}

interface StoreOptions extends KeeperOptions {
  readonly site: Pick<TrialSite, 'clusterId'>;
  readonly restarts?: { readonly earlier: () => Promise<ManifestList | null> };
}

const maxKeptTitles = 10;

export class TrialStore {
  readonly #options: StoreOptions;
  readonly #log: Log;
  #object: ObjectLike<ConfigMap> | null = null;
  #stored: TrialState | null = null;
  /** The stored state with newer timers. */
  #state: TrialState | null = null;

  constructor(options: StoreOptions, log: Log) {
    this.#options = options;
    this.#log = log;
  }

  get request(): TrialRequest | null {
    return requestIn(this.#object);
  }

  /** Creates the state if there is none. Returns null if a later version of Trivet manages the list. */
  async read(offer: Offer): Promise<TrialState | null> {
    const { client, inventory, site } = this.#options;
    const known = this.#object?.data?.state;
    this.#object = await client.find(trialRef(inventory));
    if (this.#state !== null && known === this.#object?.data?.state) return this.#state;
    this.#state = null;
    if (isOfLaterVersion(this.#object)) return null;
    const damage = explainUnreadable(this.#object);
    if (damage !== null) throw new Error(damage);
    const stored = trialStateIn(this.#object);
    // Only the releases of an image depend on the machines, which a restore may have replaced.
    const isOwn = stored?.clusterId === site.clusterId() || this.#options.restarts === undefined;
    if (stored !== null && isOwn) {
      this.#stored = stored;
      this.#state = stored;
      return stored;
    }
    if (stored !== null) {
      await this.#takeOver(stored, offer);
      return this.#state;
    }
    const origin = (await client.find(inventoryRef(inventory)))?.data?.origin ?? '';
    const earlier = origin !== offer.list.origin && (await this.#options.restarts?.earlier());
    const first = earlier ? { list: earlier, release: recordOf(earlier) } : offer;
    // No update leads to an older image, so this is a backup of a version without trials.
    const isRestored = compareImages(offer.release, first.release) === 'older';
    await this.#begin(first, isRestored ? offer.release : null);
    return this.#state;
  }

  /**
   * The state of another cluster is forgotten, except for its failures. It stays whole if the offered release
   * has failed, or if the data may be newer than that release.
   */
  async #takeOver(stored: TrialState, offer: Offer): Promise<void> {
    const hasFailed = stored.failures.some(
      ({ id, outcome }) => id === offer.release.id && outcome !== 'postponed',
    );
    const failures = stored.failures
      .filter(({ id }) => id !== offer.release.id)
      .map((one) => ({ ...one, isOutdated: true }));
    if (fitsData(offer.release, appliedRelease(stored)) && !hasFailed)
      return await this.#begin(offer, offer.release, failures);
    this.#stored = stored;
    const state = { ...stored, clusterId: this.#options.site.clusterId() };
    await this.write(withRestoredData(state, offer.release), offer, 0);
  }

  /** @param afterRestore the offered release, if the site's data comes from a restore or recovery */
  async #begin(
    first: Offer,
    afterRestore: ReleaseRecord | null = null,
    failures: Failure[] = [],
  ): Promise<void> {
    this.#stored = null;
    const state = {
      ...firstTrialState(this.#options.site.clusterId(), first.release, this.request?.id),
      failures,
    };
    await this.write(afterRestore ? withRestoredData(state, afterRestore) : state, first, 0);
  }

  /** Like `load`, but with the keys and rights that an undo has kept. */
  async loadApplied({ id, kept }: ReleaseRecord, offer: Offer): Promise<ManifestList> {
    const list = await this.load(id, offer);
    const newer = kept && (await loadRelease(this.#options.client, this.#options.inventory, kept.id));
    return newer ? { ...list, objects: withKept(list.objects, newer.objects) } : list;
  }

  /** Stores objects for `loadApplied`, beside those that the release keeps already. */
  async keep(release: ReleaseRecord, objects: readonly ApiObject[]): Promise<ReleaseRecord> {
    const { client, inventory } = this.#options;
    if (objects.length === 0) return release;
    const earlier = (release.kept && (await loadRelease(client, inventory, release.kept.id))?.objects) ?? [];
    const all = new Map([...earlier, ...objects].map((one) => [titleOf(one), one]));
    const id = randomBytes(8).toString('hex');
    await storeKubernetesVersion(client, inventory, id, {
      origin: release.origin,
      objects: [...all.values()],
    });
    return { ...release, kept: { id, titles: [...all.keys()].slice(0, maxKeptTitles) } };
  }

  /** If somebody has deleted the objects of the release, the list begins anew, and this rejects. */
  async load(id: string, offer: Offer): Promise<ManifestList> {
    const { client, inventory } = this.#options;
    const list = id === offer.release.id ? offer.list : await loadRelease(client, inventory, id);
    if (list !== null) return list;
    // A restore without Secrets has lost them too. The objects then stay as they are, with their data.
    if (this.#state !== null && isHeldBack(this.#state, offer.release))
      return { origin: appliedRelease(this.#state).origin, objects: [] };
    const message = `a Secret with the earlier manifests was deleted, so ${offer.list.origin} has no trial`;
    this.#log.warn(message);
    await this.#begin(offer);
    throw new Error(message);
  }

  async write(state: TrialState, { release, list }: Offer, checkpointSeconds: number): Promise<void> {
    const { client, inventory } = this.#options;
    const before = this.#stored;
    // The verdicts are only a copy, so damaged ones are written again.
    const hasVerdicts = verdictsIn(this.#object).length > 0;
    if (before === null || !hasVerdicts || mustStore(before, state, checkpointSeconds)) {
      const [known, kept] = [idsOf(before), idsOf(state)];
      if (kept.includes(release.id) && !known.includes(release.id))
        await storeKubernetesVersion(client, inventory, release.id, list);
      this.#object = await writeTrial(client, inventory, this.#object, state);
      this.#stored = state;
      this.#state = state;
      this.#tell(before, state);
      if (!isDeepStrictEqual(known, kept)) await dropReleasesExcept(client, inventory, kept);
    }
    this.#state = state;
  }

  #tell(before: TrialState | null, state: TrialState): void {
    const told = verdictsOf(before ?? state);
    for (const verdict of verdictsOf(state)) {
      const { origin, outcome } = verdict;
      if (told.some((one) => one.origin === origin && one.outcome === outcome)) continue;
      this.#log[outcome === 'trial' || outcome === 'passed' ? 'info' : 'warn'](describeVerdict(verdict));
    }
  }
}

function idsOf(state: TrialState | null): readonly string[] {
  return [
    ...new Set(state && keptReleases(state).flatMap(({ id, kept }) => (kept ? [id, kept.id] : id))),
  ].sort();
}

/** A timer that was reset is stored at once, or the next leader would decide too early. */
export function mustStore(stored: TrialState, state: TrialState, checkpointSeconds: number): boolean {
  const steps = (['waited', 'healthy'] as const).map((name) => state.timers[name] - stored.timers[name]);
  return (
    steps.some((seconds) => seconds < 0 || seconds >= checkpointSeconds) ||
    !isDeepStrictEqual(stored, { ...state, timers: stored.timers })
  );
}
