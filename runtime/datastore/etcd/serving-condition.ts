/**
 * Checks at intervals whether this node can serve requests. When the node can no longer serve, the signal
 * `lost` ends all watches of the Kubernetes API, and the watches of etcd clients that require a leader. The
 * clients then reconnect to another node. Otherwise their watches would stay open without events, while the
 * rest of the cluster continues.
 */

import { messageOf } from '../../base/message-of.ts';
import type { Cancel, StoreClock } from '../clock.ts';
import { patienceForElection } from '../election-timing.ts';
import type { Store } from '../store.ts';

export interface Serving {
  /** Why this node cannot serve now, as a sentence. Null if it can. */
  readonly obstacle: string | null;
  /**
   * Aborts when the node can no longer serve. After the node has recovered, this property returns a new
   * signal.
   */
  readonly lost: AbortSignal;
}

export interface ServingConditionOptions {
  readonly clock: StoreClock;
  /** The configured election timeout. */
  readonly electionMilliseconds: number;
  /**
   * Resolves if this node can serve, else rejects with the reason. If it does not settle in time, the node
   * counts as unable to serve. This function must check all conditions for serving.
   */
  readonly probe: () => Promise<unknown>;
}

/**
 * Pauses between two probes. The pause is short while the node cannot serve, so that the node accepts watches
 * again almost as soon as it accepts writes again.
 */
const pauseMilliseconds = { serving: 2_000, waiting: 200 } as const;
/** The shortest time limit of a probe. */
const minPatienceMilliseconds = 6_000;

export class ServingCondition implements Serving {
  readonly #options: ServingConditionOptions;
  #obstacle: string | null = null;
  #lost = new AbortController();
  #cancel: Cancel = () => {};
  #isClosed = false;

  constructor(options: ServingConditionOptions) {
    this.#options = options;
    void this.#look();
  }

  get obstacle(): string | null {
    return this.#obstacle;
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  async #look(): Promise<void> {
    const { clock, probe, electionMilliseconds } = this.#options;
    const patienceMilliseconds = patienceForElection(minPatienceMilliseconds, electionMilliseconds);
    const text = 'this node has no connection to a leader that a majority follows';
    const cancelLimit = clock.after(patienceMilliseconds, () => this.#settle(text));
    try {
      await probe();
      this.#settle(null);
    } catch (error) {
      this.#settle(messageOf(error));
    } finally {
      cancelLimit();
    }
    if (this.#isClosed) return;
    const pause = pauseMilliseconds[this.#obstacle === null ? 'serving' : 'waiting'];
    this.#cancel = clock.after(pause, () => void this.#look());
  }

  #settle(obstacle: string | null): void {
    if (this.#isClosed) return;
    const couldServe = this.#obstacle === null;
    this.#obstacle = obstacle;
    if (couldServe && obstacle !== null) this.#lost.abort();
    if (!couldServe && obstacle === null) this.#lost = new AbortController();
  }
}

/**
 * Probes the store with a linearizable read, for which a majority must confirm the leader. Rejects if that
 * fails.
 */
export async function askStore(store: Store): Promise<void> {
  await store.range({ key: Uint8Array.of(1) });
}
