/** Makes this node's blobs agree with the catalog: fetches loaded images, and deletes what nobody needs. */
import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { fetchBlobs } from '../peers/fetch-blobs.ts';
import type { ImageSite } from '../site.ts';
import { roomIn } from './blob-store.ts';
import { recordIn } from './record.ts';

const [roundMilliseconds, retryMilliseconds] = [60_000, 5_000];
/** An unfinished upload stays this long, so that it can be resumed. */
const graceMilliseconds = { usual: 24 * 3_600_000, shortOfSpace: 600_000 };
/** Margins for `roomIn`. Spare copies go before the node collects images, and return only well after that. */
export const spareMargins = { keep: 1.1, take: 1.3 };

export class Copies {
  readonly #site: ImageSite;
  /** The blobs of changed and removed records. */
  readonly #released = new Set<string>();
  #wake = new AbortController();
  #problems: readonly string[] = [];
  #failedRounds = 0;

  constructor(site: ImageSite) {
    this.#site = site;
    site.signal.addEventListener('abort', () => this.#wake.abort());
    site.members.listen(() => this.#wake.abort());
    site.catalog.informer.listen(({ old, next }) => {
      for (const { digest } of recordIn(old)?.blobs ?? []) this.#released.add(digest);
      for (const { digest } of recordIn(next)?.blobs ?? []) site.blobs.release(digest);
      // A round may be busy with a long copy. The next one repeats a failed write.
      site.catalog.save().catch(() => {});
      this.#wake.abort();
    });
  }

  /** A single failure is usual while nodes start. */
  warnings(): readonly string[] {
    return this.#failedRounds > 1 ? this.#problems : [];
  }

  async run(): Promise<void> {
    const { catalog, clock, signal } = this.#site;
    await catalog.informer.synced;
    while (!signal.aborted) {
      this.#wake = new AbortController();
      this.#problems = await this.#round().catch((error: unknown) => [
        `This node cannot keep the site’s images (${messageOf(error)}). Check its disk.`,
      ]);
      this.#failedRounds = this.#problems.length > 0 ? this.#failedRounds + 1 : 0;
      const wait = Math.min(this.#failedRounds * retryMilliseconds || Infinity, roundMilliseconds);
      await pause(clock, wait, this.#wake.signal);
    }
  }

  async #round(): Promise<readonly string[]> {
    const { catalog, runningNode, signal } = this.#site;
    await this.#collect();
    await catalog.save();
    const lacking = new Map<string, readonly string[]>();
    for (const { name, blobs, pulled } of runningNode() === null ? [] : catalog.known())
      if (!pulled)
        await fetchBlobs(this.#site, blobs, signal).catch((error: unknown) =>
          lacking.set(messageOf(error), [...(lacking.get(messageOf(error)) ?? []), name]),
        );
    return [...lacking].map(
      ([why, [name, ...more]]) =>
        `This node lacks the loaded image ${name}${more.length > 0 ? ` and ${more.length} more` : ''}. ${why}`,
    );
  }

  async #collect(): Promise<void> {
    const { blobs, catalog } = this.#site;
    const isShort = isShortOfSpace(this.#site);
    const spares = isShort ? catalog.known().flatMap((image) => (image.pulled ? image.blobs : [])) : [];
    const released = [...this.#released, ...spares.map(({ digest }) => digest)];
    this.#released.clear();
    await dropUnwanted(this.#site, released);
    // Blobs that were released meanwhile go in the next round. As orphans, they would get a period of grace.
    const known = new Set([...wantedBlobs(this.#site), ...this.#released]);
    await blobs.collect(known, graceMilliseconds[isShort ? 'shortOfSpace' : 'usual']);
  }
}

export async function dropUnwanted(site: ImageSite, digests: readonly string[]): Promise<void> {
  if (!site.catalog.informer.hasSynced()) return;
  const wanted = wantedBlobs(site);
  await Promise.all(digests.map((digest) => wanted.has(digest) || site.blobs.drop(digest)));
}

function wantedBlobs(site: ImageSite): ReadonlySet<string> {
  const keeper = isShortOfSpace(site) ? '' : (site.nodeName() ?? '');
  const images = site.catalog.known().filter(({ pulled }) => !pulled || pulled.keepers.includes(keeper));
  return new Set(images.flatMap(({ blobs }) => blobs.map(({ digest }) => digest)));
}

function isShortOfSpace({ blobs }: ImageSite): boolean {
  return roomIn(blobs.space(), spareMargins.keep) < 0;
}
