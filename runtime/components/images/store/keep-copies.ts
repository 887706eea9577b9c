/** Makes this node's blobs agree with the catalog: fetches loaded images, and deletes what nobody needs. */

import { backoff } from '../../../base/backoff.ts';
import { messageOf } from '../../../base/message-of.ts';
import { type Problem, problemOf, thisNode } from '../../../base/problems/problem.ts';
import { repeat } from '../../../base/repeat.ts';
import { fetchBlobs } from '../peers/fetch-blobs.ts';
import type { ImageSite } from '../site.ts';
import { roomIn } from './blob-store.ts';
import { recordIn, type SiteImage } from './record.ts';

const roundMilliseconds = 60_000;
/** An unfinished upload stays this long, so that it can be resumed. */
const graceMilliseconds = { usual: 24 * 3_600_000, shortOfSpace: 600_000 };
/** Margins for `roomIn`. Spare copies go before the node collects images, and return only well after that. */
export const spareMargins = { keep: 1.1, take: 1.3 };

export class Copies {
  readonly #site: ImageSite;
  /** The blobs of changed and removed records. */
  readonly #released = new Set<string>();
  readonly #lacks: (copy: SiteImage) => Promise<boolean>;
  #problems: readonly Problem[] = [];
  #failedRounds = 0;

  /** @param lacks decides whether this node fetches the copy of a system image */
  constructor(site: ImageSite, lacks: (copy: SiteImage) => Promise<boolean>) {
    this.#lacks = lacks;
    this.#site = site;
    site.catalog.informer.listen(({ old, next }) => {
      for (const { digest } of recordIn(old)?.blobs ?? []) this.#released.add(digest);
      for (const { digest } of recordIn(next)?.blobs ?? []) site.blobs.release(digest);
      // A round may be busy with a long copy. The next one repeats a failed write.
      site.catalog.save().catch(() => {});
    });
  }

  /** A single failure is usual while nodes start. */
  problems(): readonly Problem[] {
    return this.#failedRounds > 1 ? this.#problems : [];
  }

  async run(): Promise<void> {
    const { catalog, members, clock, signal } = this.#site;
    await repeat({ clock, signal, watches: [catalog.informer, members] }, async () => {
      this.#problems = await this.#round().catch((error: unknown) => [
        problemOf(
          'ImageNotCopied',
          thisNode,
          `This node cannot keep the site’s images (${messageOf(error)}). Check its disk.`,
        ),
      ]);
      this.#failedRounds = this.#problems.length > 0 ? this.#failedRounds + 1 : 0;
      if (this.#failedRounds === 0) return roundMilliseconds;
      return backoff(this.#failedRounds - 1, { first: 5_000, max: roundMilliseconds, growth: 'linear' });
    });
  }

  async #round(): Promise<readonly Problem[]> {
    const { catalog, runningNode, signal } = this.#site;
    await this.#collect();
    await catalog.save();
    const lacking = new Map<string, readonly [SiteImage, ...SiteImage[]]>();
    for (const image of runningNode() === null ? [] : catalog.known())
      if (image.system ? await this.#lacks(image) : !image.pulled)
        await fetchBlobs(this.#site, image.blobs, signal).catch((error: unknown) => {
          const others = lacking.get(messageOf(error));
          lacking.set(messageOf(error), others ? [...others, image] : [image]);
        });
    return [...lacking].map(([advice, [{ name, system }, ...more]]) => {
      const what = system ? `another version’s image ${name}` : `the loaded image ${name}`;
      const title = `This node lacks ${what}${more.length > 0 ? ` and ${more.length} more` : ''}.`;
      return problemOf('ImageNotCopied', `Image ${name}`, { title, advice, ...(system && { command: '' }) });
    });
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
  return new Set(
    [...images, ...site.kept.images()].flatMap(({ blobs }) => blobs.map(({ digest }) => digest)),
  );
}

function isShortOfSpace({ blobs }: ImageSite): boolean {
  return roomIn(blobs.space(), spareMargins.keep) < 0;
}
