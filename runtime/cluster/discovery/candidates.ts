/**
 * The endpoints where machines of the cluster may listen, from all sources of discovery. Pure: the time is a
 * parameter. The table is bounded, however many hosts send hints. Endpoints that come only from multicast DNS
 * (the origin `heard`) have a low total limit, and lower limits per host and per id. They never displace
 * endpoints from more reliable sources.
 */
import { formatEndpoint } from '../../peers/endpoint.ts';
import type { NodeId } from '../../raft/types.ts';
import type { Hint, HintOrigin } from './hints.ts';

/** An endpoint is forgotten if no source repeats it for this long. */
const forgetMilliseconds: Readonly<Record<HintOrigin, number>> = {
  heard: 120_000,
  lookedUp: 300_000,
  proved: 120_000,
  configured: Number.POSITIVE_INFINITY,
};
const origins: readonly HintOrigin[] = ['heard', 'lookedUp', 'proved', 'configured'];

export const maxHeard = 64;
const maxHeardPerHost = 8;
const maxHeardPerId = 4;
/**
 * Maximum number of endpoints for each of the origins `lookedUp` and `proved`. The origin `configured` has no
 * limit.
 */
const maxPerOtherOrigin = 128;

export interface Candidate extends Hint {
  /** `host:port`. */
  readonly key: string;
}

interface Entry extends Candidate {
  readonly at: number;
}

export class Candidates {
  readonly #isMember: (id: NodeId) => boolean;
  /** In the order in which they were last offered, the oldest first. */
  readonly #entries = new Map<string, Entry>();

  /**
   * @param isMember distinguishes members from strangers. If there is no room, endpoints of strangers are
   * removed first
   */
  constructor(isMember: (id: NodeId) => boolean) {
    this.#isMember = isMember;
  }

  /** Adds or refreshes an endpoint. Returns true if it was not known. */
  offer(hint: Hint, now: number): boolean {
    const key = formatEndpoint(hint.endpoint);
    const known = this.#entries.get(key);
    // A hint from multicast DNS must not change the id that a more reliable source gave for the same
    // endpoint.
    const isMoreReliable = known && origins.indexOf(known.origin) > origins.indexOf(hint.origin);
    const { origin, id } = isMoreReliable ? known : hint;
    this.#entries.delete(key);
    this.#makeRoom({ ...hint, origin, id }, now);
    this.#entries.set(key, { endpoint: hint.endpoint, origin, id, key, at: now });
    return known === undefined;
  }

  /** Returns the endpoints that are not forgotten yet. */
  current(now: number): readonly Candidate[] {
    this.#forgetOld(now);
    return [...this.#entries.values()];
  }

  #makeRoom({ origin, endpoint, id }: Hint, now: number): void {
    if (origin === 'configured') return;
    this.#forgetOld(now);
    const rivals = [...this.#entries.values()].filter((entry) => entry.origin === origin);
    if (origin === 'heard') {
      this.#limit(
        rivals.filter((entry) => entry.endpoint.host === endpoint.host),
        maxHeardPerHost,
      );
      if (id !== null) {
        this.#limit(
          rivals.filter((entry) => entry.id === id),
          maxHeardPerId,
        );
      }
    }
    this.#limit(
      rivals.filter((entry) => this.#entries.has(entry.key)),
      origin === 'heard' ? maxHeard : maxPerOtherOrigin,
    );
  }

  /**
   * Makes room for one more entry if there are `limit` entries: removes the oldest stranger, or the oldest
   * member if there are no strangers.
   */
  #limit(rivals: readonly Entry[], limit: number): void {
    if (rivals.length < limit) return;
    const stranger = rivals.find((entry) => entry.id === null || !this.#isMember(entry.id));
    const oldest = stranger ?? rivals[0];
    if (oldest) this.#entries.delete(oldest.key);
  }

  #forgetOld(now: number): void {
    for (const [key, entry] of this.#entries) {
      if (now - entry.at >= forgetMilliseconds[entry.origin]) this.#entries.delete(key);
    }
  }
}
