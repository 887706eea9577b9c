/** Looks up and caches the addresses of the site's devices. Sockets are open only while a lookup waits. */
import type { MonotonicClock } from '../../../../base/clock.ts';
import { type HeardAddress, type OpenLinks, openLinks } from './ask-links.ts';

/** A device does not repeat an answer within a second, also if another machine has asked (RFC 6762, 6). */
const repeatMilliseconds = 1_000;
const limitMilliseconds = 1_500;
const [maxCachedSeconds, missingSeconds] = [30, 5];
/** Above this number of names, the oldest is dropped from the cache. */
const maxCachedNames = 512;
/** Above this number of open lookups, further names count as missing, so that no pod can flood the site. */
const maxLookups = 32;
/** Further addresses of a name are ignored. */
const maxAddresses = 8;

interface Lookup {
  readonly result: PromiseWithResolvers<readonly string[]>;
  readonly cancels: readonly (() => void)[];
}

export class DeviceAddresses {
  readonly #clock: MonotonicClock;
  readonly #open: typeof openLinks;
  readonly #cache = new Map<string, { readonly addresses: readonly string[]; readonly until: number }>();
  readonly #lookups = new Map<string, Lookup>();
  #links: OpenLinks | null = null;

  constructor(clock: MonotonicClock, open = openLinks) {
    this.#clock = clock;
    this.#open = open;
  }

  /** Returns null if the name must be looked up, and no address if a recent lookup has found none. */
  cached(name: string): readonly string[] | null {
    const entry = this.#cache.get(name);
    return entry !== undefined && this.#clock.now() < entry.until ? entry.addresses : null;
  }

  async lookUp(name: string): Promise<readonly string[]> {
    const known = this.cached(name) ?? this.#lookups.get(name)?.result.promise;
    if (known !== undefined) return known;
    if (this.#lookups.size >= maxLookups) return [];
    this.#links ??= this.#open((heard) => this.#hear(heard));
    const links = this.#links;
    const result = Promise.withResolvers<readonly string[]>();
    const cancels = [
      this.#clock.after(repeatMilliseconds, () => links.ask(name)),
      this.#clock.after(limitMilliseconds, () => this.#finish(name, [], missingSeconds)),
    ];
    this.#lookups.set(name, { result, cancels });
    links.ask(name);
    return result.promise;
  }

  #hear(heard: readonly HeardAddress[]): void {
    for (const [name, records] of Map.groupBy(heard, (record) => record.name)) {
      const addresses = [...new Set(records.map(({ address }) => address))].slice(0, maxAddresses);
      this.#finish(name, addresses, Math.min(maxCachedSeconds, ...records.map((one) => one.ttlSeconds)));
    }
  }

  /** Ignores names that nobody has asked for, so that no device can fill the cache. */
  #finish(name: string, addresses: readonly string[], validSeconds: number): void {
    const lookup = this.#lookups.get(name);
    if (lookup === undefined) return;
    this.#lookups.delete(name);
    for (const cancel of lookup.cancels) cancel();
    this.#cache.delete(name);
    this.#cache.set(name, { addresses, until: this.#clock.now() + validSeconds * 1000 });
    if (this.#cache.size > maxCachedNames) this.#cache.delete(this.#cache.keys().next().value!);
    if (this.#lookups.size === 0) {
      this.#links?.close();
      this.#links = null;
    }
    lookup.result.resolve(addresses);
  }
}
