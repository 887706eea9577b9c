/**
 * Decides which pull downloads a layer. The first online member keeps the reservations in memory.
 * If it is lost, a layer may be downloaded twice, which is harmless.
 */
import { type ImageSite, memberNames } from '../site.ts';
import { askNode } from './fetch-blobs.ts';

/** A reservation ends unless its pull repeats it within this time. */
export const reservationMilliseconds = 20_000;

export class Reservations {
  readonly #byPull = new Map<string, { readonly keys: ReadonlySet<string>; readonly until: number }>();

  /**
   * Grants all keys or none, so that pulls never wait for each other in a circle. Replaces its earlier keys.
   */
  reserve(pull: string, keys: readonly string[], now: number): boolean {
    for (const [other, { until }] of this.#byPull)
      if (other === pull || until <= now) this.#byPull.delete(other);
    if ([...this.#byPull.values()].some((other) => keys.some((key) => other.keys.has(key)))) return false;
    if (keys.length > 0)
      this.#byPull.set(pull, { keys: new Set(keys), until: now + reservationMilliseconds });
    return true;
  }
}

/** Returns false while another pull has one of the keys. Never rejects. */
export async function reserveLayers(
  site: ImageSite,
  pull: string,
  keys: readonly string[],
): Promise<boolean> {
  for (const node of memberNames(site)) {
    const isGranted = await askNode(site, node, 'images.claim', { pull, keys }).catch(() => null);
    if (isGranted !== null) return isGranted;
  }
  return true;
}
