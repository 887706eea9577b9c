/**
 * Keeps the images of the accepted configuration at the site, and holds its manifests back until all nodes
 * have them. Keys and settings do not wait, because a download can take hours. It runs on the leader.
 */
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../base/message-of.ts';
import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import type { Bucket } from '../../bucket/bucket.ts';
import { Pace } from '../../bucket/pace.ts';
import type { Term } from '../../component.ts';
import { DownloadError } from '../../downloads/download-error.ts';
import type { ImageSite } from '../../images/site.ts';
import { findLoaded, loadedRecords, recordIn, recordRef } from '../../images/store/record.ts';
import { readWanted } from '../../images/system/wanted-images.ts';
import { fleetInventory } from '../../manifests/apply/inventory.ts';
import type { ManifestList } from '../../manifests/read/manifest-list.ts';
import { appliedRelease, verdictsOf } from '../../manifests/state/state.ts';
import { loadRelease, recordOf, trialStateIn } from '../../manifests/state/stored-trial.ts';
import { trialRef } from '../../manifests/state/verdicts.ts';
import type { FleetImage } from '../format/images.ts';
import { installImage } from './install-image.ts';

interface KeeperOptions {
  /** Called only for a configuration with images, so that other sites do not depend on that component. */
  readonly openSite: () => Promise<ImageSite>;
  readonly intervalSeconds: () => number;
}

interface Goal {
  readonly bucket: Bucket;
  readonly images: readonly FleetImage[];
  readonly outdated: AbortController;
  isReached: boolean;
  problem: Problem | null;
}

export class ImageKeeper {
  readonly #context: Term & KeeperOptions;
  readonly #pace: Pace;
  #goal: Goal | null = null;
  #working: Promise<void> | null = null;
  #site: ImageSite | null = null;
  #standing: { readonly id: string; readonly list: ManifestList | null } | null = null;

  constructor(context: Term & KeeperOptions) {
    this.#context = context;
    this.#pace = new Pace(context.clock, context.intervalSeconds);
  }

  problems(): readonly Problem[] {
    return this.#goal?.problem && !this.#context.signal.aborted ? [this.#goal.problem] : [];
  }

  /** Starts the work if it is due. Never rejects, and need not be awaited. */
  step(bucket: Bucket, images: readonly FleetImage[]): Promise<void> {
    if (bucket !== this.#goal?.bucket || !isDeepStrictEqual(images, this.#goal.images)) {
      this.#goal?.outdated.abort();
      this.#goal = { bucket, images, outdated: new AbortController(), isReached: false, problem: null };
    }
    const goal = this.#goal;
    this.#working ??= this.#pace
      .run(goal, () => this.#reach(goal))
      .finally(() => {
        this.#working = null;
      });
    return this.#working;
  }

  /** While images are missing, returns the release in force, so that its trial and its repairs go on. */
  async admit(list: ManifestList, images: readonly FleetImage[]): Promise<ManifestList | null> {
    const { client } = this.#context;
    if (images.length === 0 || (this.#goal?.isReached && isDeepStrictEqual(images, this.#goal.images)))
      return list;
    const state = trialStateIn(await client.find(trialRef(fleetInventory)));
    if (state === null) return null;
    // An earlier leader has admitted it.
    if (verdictsOf(state).some(({ origin }) => origin === list.origin)) return list;
    const { id } = state.trial?.release ?? appliedRelease(state);
    if (this.#standing?.id !== id) {
      const loaded = await loadRelease(client, fleetInventory, id);
      // With another ID, it would count as a new release.
      this.#standing = { id, list: loaded && recordOf(loaded).id === id ? loaded : null };
    }
    return this.#standing.list;
  }

  async #reach(goal: Goal): Promise<void> {
    await this.#removeUnused(goal.images);
    for (const image of goal.images) while (!(await this.#install(goal, image)));
    [goal.isReached, goal.problem] = [true, null];
  }

  /** Resolves with false if the link broke after some progress, which deserves another attempt at once. */
  async #install(goal: Goal, image: FleetImage): Promise<boolean> {
    const signal = AbortSignal.any([this.#context.signal, goal.outdated.signal]);
    const subject = `Image ${image.name}`;
    let hasAdvanced = false;
    const onProgress = (lackingBytes: number): void => {
      hasAdvanced = true;
      const title = `The site is fetching the image ${image.name}, and lacks ${Math.ceil(lackingBytes / 1e6)} MB.`;
      goal.problem = problemOf('FleetImageLoading', subject, { title });
    };
    try {
      this.#site ??= await this.#context.openSite();
      await installImage({ site: this.#site, bucket: goal.bucket, signal, onProgress }, image);
      return true;
    } catch (error) {
      if (hasAdvanced && error instanceof DownloadError && error.retryMilliseconds === 0) return false;
      const title = `The fleet’s image ${image.name} has not reached all nodes.`;
      goal.problem = problemOf('FleetImageMissing', subject, { title, advice: messageOf(error) });
      throw error;
    }
  }

  /** `readWanted` has the images of all workloads, and of the releases that an undo can bring back. */
  async #removeUnused(images: readonly FleetImage[]): Promise<void> {
    const { client } = this.#context;
    const records = (await client.list(loadedRecords)).items.flatMap((item) => recordIn(item) ?? []);
    const dropped = records.filter(({ fleet, name }) => fleet && !images.some((one) => one.name === name));
    const wanted = dropped.length === 0 ? [] : await readWanted(client);
    for (const record of dropped)
      if (!wanted.some((reference) => findLoaded([record], reference)))
        await perform(client, { kind: 'remove', ref: recordRef(record) });
  }
}
