/** This node's images of other versions of the system: in its other slot, in its own copies, or at peers. */
import { HelperError } from '../../../base/helper.ts';
import { messageOf } from '../../../base/message-of.ts';
import { type Problem, problemOf, sentencesOf } from '../../../base/problems/problem.ts';
import { withClient, withLease } from '../../../kubernetes/node/engine/containerd-api.ts';
import { openCriClient } from '../../../kubernetes/node/engine/cri-client.ts';
import { unless } from '../../../kubernetes/node/engine/cri-error.ts';
import { systemCopyLabel } from '../../../kubernetes/node/images/site-source.ts';
import { Semaphore } from '../../../kubernetes/node/pods/semaphore.ts';
import { ImageError } from '../image-error.ts';
import { ownPlatform, totalBytes } from '../manifest.ts';
import type { ImageSite } from '../site.ts';
import { dropUnwanted } from '../store/keep-copies.ts';
import type { SiteImage } from '../store/record.ts';
import type { Held, Inventory } from './calls.ts';
import { Grace } from './grace.ts';
import { packImage } from './pack-image.ts';
import { canRun } from './plan-sharing.ts';
import { type SlotImage, type SlotImages, Slots } from './slots.ts';

interface Failure {
  readonly problem: Problem;
  readonly id: string;
  /** Whether the slot has a damaged block. Otherwise, the cause may pass at any time. */
  readonly isDamaged: boolean;
  /** The free space at the start, if it was not enough. Another attempt would only wear the card. */
  readonly tooFewBytes: number;
  readonly at: number;
}

/** A failure is remembered this long, unless a copy succeeds. */
const failureMilliseconds = 1_800_000;
/** Smaller changes of the free space happen all the time. */
const noticeableBytes = 8_000_000;

export class SystemImages {
  readonly site: ImageSite;
  readonly slots: Slots;
  readonly #packing = new Semaphore(1);
  readonly #grace = new Grace();
  /** By the name of the image. */
  readonly #failures = new Map<string, Failure>();

  constructor(site: ImageSite) {
    this.site = site;
    this.slots = new Slots(site);
  }

  problems(): readonly Problem[] {
    return [...this.#failures.keys()].flatMap((name) => this.#failureOf(name)?.problem ?? []);
  }

  /** Returns the nearest source of an image. The cluster's record decides between contents with one name. */
  async find(name: string): Promise<SiteImage | SlotImage | undefined> {
    const record = this.#records().find((one) => one.name === name);
    const fits = (id = '') => id === (record?.system?.id ?? id);
    const copy = this.copies().find((one) => one.name === name && fits(one.system?.id));
    if (copy !== undefined) return copy;
    const inSlot = (await this.slots.other()).images.get(name);
    return inSlot && fits(inSlot.id) && !(record && this.#isDamaged(name, inSlot)) ? inSlot : record;
  }

  /** Whether this node must fetch the blobs of a record. */
  async lacks({ name, platforms, system }: SiteImage): Promise<boolean> {
    if (!platforms.includes(ownPlatform)) return false;
    return !canRun(await this.inventory([name]), name, system?.id ?? '');
  }

  async inventory(names: readonly string[]): Promise<Inventory> {
    const [running, other] = [this.slots.running(), await this.slots.other()];
    const held = (place: Held['place'], { images }: SlotImages) =>
      names.flatMap((name) => {
        const image = images.get(name);
        if (image === undefined || (place !== 'running' && this.#isDamaged(name, image))) return [];
        return { name, place, id: image.id, version: image.version };
      });
    const copies = this.copies().filter(({ name }) => names.includes(name));
    return {
      platform: ownPlatform,
      images: [
        ...held('running', running),
        ...copies.map(({ name, system, manifests }) => ({
          name,
          place: 'copy' as const,
          ...system!,
          digest: manifests[0]!,
        })),
        ...held(other.state === 'good' ? 'other' : 'unproven', other),
      ],
    };
  }

  /** The copies of which the store has all blobs. */
  copies(): readonly SiteImage[] {
    const { kept, blobs } = this.site;
    return [...kept.images(), ...this.#records()].filter((one) => one.blobs.every((blob) => blobs.has(blob)));
  }

  /**
   * Makes a copy that outlasts slots, records and power cuts.
   * @throws ImageError
   */
  keep(name: string, id: string): Promise<SiteImage> {
    return this.#packing.take(async () => {
      const { blobs, kept, clock } = this.site;
      const [{ freeBytes }, before] = [blobs.space(), this.#failureOf(name)];
      const present = this.copies().find(({ system }) => system?.id === id);
      if (!present && before?.id === id && (before.isDamaged || freeBytes < before.tooFewBytes))
        throw new ImageError('unavailable', sentencesOf(before.problem));
      try {
        const copy = { ...(present ?? (await this.#pack(name, id))), name };
        const replaced = digestsOf(kept.images());
        await kept.add(copy);
        await dropUnwanted(this.site, replaced);
        for (const { digest } of copy.blobs) blobs.release(digest);
        this.#failures.delete(name);
        return copy;
      } catch (error) {
        const { problem, isDamaged, isFull } = explainFailure(name, error);
        this.#failures.set(name, {
          problem,
          id,
          isDamaged,
          tooFewBytes: isFull ? freeBytes + noticeableBytes : 0,
          at: clock.now(),
        });
        throw new ImageError('unavailable', sentencesOf(problem));
      }
    });
  }

  /** Frees the copies that nobody wants, and those that the running system has too. */
  async tidy(wanted: readonly string[]): Promise<void> {
    const { kept, clock } = this.site;
    const isLeaving = ['staged', 'trial'].includes((await this.slots.other()).state);
    const isNeeded = (name: string) =>
      wanted.includes(name) && (isLeaving || !this.slots.running().images.has(name));
    for (const [name, { id }] of this.#failures)
      if (!wanted.includes(name)) this.#failures.delete(name);
      else if (this.copies().some(({ system }) => system?.id === id)) await this.keep(name, id);
    const before = kept.images();
    const expired = this.#grace.expired(
      before.map(({ name }) => name).filter((name) => !isNeeded(name)),
      clock.now(),
    );
    const written = kept.change(wanted, expired);
    // A full disk may refuse the list, and then needs the space all the more.
    await Promise.all([written, dropUnwanted(this.site, digestsOf(before))]);
    await removeUnpacked(this.site, [...kept.images(), ...this.#records()]);
  }

  async #pack(name: string, id: string): Promise<SiteImage> {
    const slots = [this.slots.running(), await this.slots.other()];
    const image = slots.map(({ images }) => images.get(name)).find((one) => one?.id === id);
    if (image === undefined) throw new Error('An update has replaced its slot.');
    const parts = await packImage(this.site, image);
    this.site.log.info({ image: name, bytes: totalBytes(parts.blobs) }, 'an image of the system was copied');
    return { name, ...parts, system: { id, version: image.version } };
  }

  #records(): readonly SiteImage[] {
    return this.site.catalog
      .known()
      .filter(({ system, platforms }) => system && platforms.includes(ownPlatform));
  }

  #isDamaged(name: string, { id }: SlotImage): boolean {
    const failure = this.#failureOf(name);
    return failure?.id === id && failure.isDamaged;
  }

  #failureOf(name: string): Failure | undefined {
    const failure = this.#failures.get(name);
    return failure && this.site.clock.now() - failure.at < failureMilliseconds ? failure : undefined;
  }
}

function explainFailure(name: string, error: unknown) {
  const isDamaged = error instanceof HelperError && error.code === 'EIO';
  const isFull = error instanceof ImageError && error.code === 'full';
  const advice =
    (isDamaged && 'Its slot is damaged: load the image with "trivet image load", and check the disk.') ||
    (isFull && 'Its data partition is too full: free some space.') ||
    messageOf(error).replace(/\.?$/, '.');
  const title = `This node cannot copy ${name} from its system.`;
  return { isDamaged, isFull, problem: problemOf('SystemImageNotKept', `Image ${name}`, { title, advice }) };
}

function digestsOf(images: readonly SiteImage[]): readonly string[] {
  return images.flatMap(({ blobs }) => blobs.map(({ digest }) => digest));
}

/** Removes the files that containerd has unpacked from copies that are gone, unless a container uses them. */
async function removeUnpacked(site: ImageSite, copies: readonly SiteImage[]): Promise<void> {
  const socket = site.engine()?.socket;
  if (socket === undefined) return;
  const { images } = await withClient(socket, (api) => api.call('listImages', {}));
  const gone = images.filter(
    ({ labels, target }) =>
      labels[systemCopyLabel] && !copies.some(({ manifests }) => manifests[0] === target?.digest),
  );
  if (gone.length === 0) return;
  const cri = openCriClient(socket);
  const { containers } = await cri.listContainers({}).finally(() => cri.close());
  const used = gone.filter(({ name }) => containers.some(({ imageRef }) => imageRef === name));
  const unused = gone.filter(({ target }) => !used.some((one) => one.target?.digest === target?.digest));
  if (unused.length === 0) return;
  await withLease(socket, 'trivet-copies', async (api) => {
    for (const { name } of unused) await unless('notFound', api.call('deleteImage', { name }));
  });
}
