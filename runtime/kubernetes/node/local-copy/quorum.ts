/**
 * Tells the node agent whether it reaches a quorum. Without one, a request to the API can hang for long, and
 * would hold up the work for a pod.
 */
import { once } from 'node:events';
import { type Clock, pause } from '../../../base/clock.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';

export interface QuorumSource {
  /** Null while the datastore answers. */
  readonly obstacle: string | null;
  /** Aborts when the datastore no longer answers. */
  readonly lost: AbortSignal;
}

const pollMilliseconds = 100;
/** At most this many new events wait for the quorum. Further events are dropped. */
const maxWaitingEvents = 500;

export class Quorum {
  readonly #listeners = new Set<() => void>();
  /** Null while there is a quorum. */
  #outage: Promise<void> | null = null;
  #waitingEvents = 0;

  constructor(source: QuorumSource, clock: Clock, signal: AbortSignal) {
    void this.#follow(source, clock, signal);
  }

  get isLost(): boolean {
    return this.#outage !== null;
  }

  /** Calls the listener after each change of `isLost`. */
  listen(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /**
   * Returns a client whose requests fail at once without a quorum. Lists and watches wait instead, so that
   * informers continue as soon as the quorum returns. New events wait too, and then tell what has happened.
   */
  guard(client: ApiClient): ApiClient {
    return {
      ...client,
      get: (...words) => this.#now(() => client.get(...words)),
      find: (...words) => this.#now(() => client.find(...words)),
      post: (...words) => this.#now(() => client.post(...words)),
      patch: (...words) => this.#now(() => client.patch(...words)),
      update: (...words) => this.#now(() => client.update(...words)),
      remove: (...words) => this.#now(() => client.remove(...words)),
      list: (...words) => this.#later(() => client.list(...words)),
      watch: (...words) => this.#later(() => client.watch(...words)),
      create: (of, object) => {
        const send = () => client.create(of, object);
        if (of.resource !== 'events' || this.#waitingEvents >= maxWaitingEvents) return this.#now(send);
        if (this.isLost) this.#waitingEvents += 1;
        return this.#later(send);
      },
    };
  }

  #now<T>(send: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = () => reject(new ApiError('ServiceUnavailable', 'this node reaches no quorum'));
      if (this.isLost) return fail();
      this.#listeners.add(fail);
      send()
        .then(resolve, reject)
        .finally(() => this.#listeners.delete(fail));
    });
  }

  #later<T>(send: () => Promise<T>): Promise<T> {
    return this.#outage === null ? send() : this.#outage.then(send);
  }

  async #follow(source: QuorumSource, clock: Clock, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (source.obstacle === null) await once(source.lost, 'abort');
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#setOutage(promise);
      while (source.obstacle !== null && !signal.aborted) await pause(clock, pollMilliseconds, signal);
      if (signal.aborted) return;
      this.#setOutage(null);
      resolve();
    }
  }

  #setOutage(outage: Promise<void> | null): void {
    this.#outage = outage;
    this.#waitingEvents = 0;
    for (const listener of this.#listeners) listener();
  }
}
