/**
 * The header of every response: the ids of the cluster and the member, the term, and the revision of the
 * response.
 */
import type { StoreClock } from '../clock.ts';
import type { Store, StoreStatus } from '../store.ts';
import type { Draft } from './messages.ts';
import { fromHexId, type Long } from './numbers.ts';

/**
 * If the cached term is older than this, `header` requests a new one. Clients use the term only to notice an
 * election.
 */
const freshMilliseconds = 1_000;
const unknown: Long = { low: 0, high: 0, unsigned: true };

export class HeaderSource {
  readonly #store: Store;
  readonly #clock: StoreClock;
  #clusterId = unknown;
  #memberId = unknown;
  #raftTerm = 0;
  #askedAt = Number.NEGATIVE_INFINITY;

  constructor(store: Store, clock: StoreClock) {
    this.#store = store;
    this.#clock = clock;
  }

  /**
   * Returns the header for a response with this revision, without waiting. If the cached ids and term are too
   * old, they are refreshed in the background.
   */
  header(revision: number): Draft<'ResponseHeader'> {
    const now = this.#clock.now();
    if (now - this.#askedAt > freshMilliseconds) {
      this.#askedAt = now;
      this.refresh().catch(() => {});
    }
    return {
      clusterId: this.#clusterId,
      memberId: this.#memberId,
      revision,
      raftTerm: this.#raftTerm,
    };
  }

  /**
   * Gets the ids and the term from the store. Returns the whole status, because some callers need its other
   * fields.
   */
  async refresh(): Promise<StoreStatus> {
    const status = await this.#store.status();
    this.#askedAt = this.#clock.now();
    this.#clusterId = fromHexId(status.clusterId);
    this.#memberId = fromHexId(status.memberId);
    this.#raftTerm = status.raftTerm;
    return status;
  }

  /** A header with the store's newest revision, for responses without a revision of their own. */
  async newest(): Promise<Draft<'ResponseHeader'>> {
    const status = await this.refresh();
    return this.header(status.revision);
  }
}
