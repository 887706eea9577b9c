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
  /**
   * Asked while a probe is late. With a leader, the node is only slow, and the probe gets more time.
   * Default: never.
   */
  readonly hasLeader?: () => Promise<boolean>;
}

/**
 * Pauses between two probes. The pause is short while the node cannot serve, so that the node accepts watches
 * again almost as soon as it accepts writes again.
 */
const pauseMilliseconds = { serving: 2_000, waiting: 200 } as const;
/** The shortest time limit of a probe. */
const minPatienceMilliseconds = 6_000;
/** The limit on a node that has a leader. Ending all watches would add to the load that delays the probe. */
const maxPatienceMilliseconds = 60_000;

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
    const { clock, probe } = this.#options;
    const cancelLimit = this.#limitProbe();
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

  /** Returns the function to call when the probe has ended. */
  #limitProbe(): Cancel {
    const { clock, electionMilliseconds, hasLeader = async () => false } = this.#options;
    let hasEnded = false;
    const check = async (): Promise<void> => {
      const isLed = await hasLeader().catch(() => false);
      if (hasEnded) return;
      if (isLed) cancelCheck = clock.after(pauseMilliseconds.serving, check);
      else this.#settle('this node has no connection to a leader that a majority follows');
    };
    let cancelCheck = clock.after(patienceForElection(minPatienceMilliseconds, electionMilliseconds), check);
    const cancelLast = clock.after(maxPatienceMilliseconds, () =>
      this.#settle('the datastore of this node has not answered for a minute'),
    );
    return () => {
      hasEnded = true;
      cancelCheck();
      cancelLast();
    };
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
