/**
 * The node's copy of what its pods need. It records what the node reads from the API, and answers in place
 * of the API while there is no quorum. `keep-copy.ts` writes it to disk.
 */

import type { ApiObject, Typed } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { keyOf, type ObjectRef, splitKey } from '../../client/object-ref.ts';
import type { FollowOptions } from '../../network/follow.ts';
import { isOutage } from '../status/status-writer.ts';
import { informerView } from './informer-view.ts';
import {
  listedKey,
  podResources,
  type Records,
  recordKey,
  recordOf,
  resourceOf,
  unneededKeys,
} from './records.ts';

interface Selection {
  keys: ReadonlySet<string>;
  readonly record: (key: string) => void;
}

interface FollowLimits extends Pick<FollowOptions<unknown>, 'needsRecords' | 'isSelective'> {
  /** Resolves when the saved objects should be shown. Default: when `use` is called. */
  readonly isLate?: Promise<void>;
  /** Ends the recording. */
  readonly signal?: AbortSignal;
}

export class LocalCopy {
  readonly #records: Map<string, unknown>;
  readonly #listeners: (() => void)[] = [];
  readonly #selections = new Map<string, Selection>();
  readonly #use = Promise.withResolvers<void>();
  readonly #confirmation = Promise.withResolvers<void>();
  #state: 'waiting' | 'inUse' | 'confirmed' = 'waiting';

  /** @param saved the records of the agent's last run */
  constructor(saved: Records = new Map()) {
    this.#records = new Map(saved);
  }

  get records(): Records {
    return this.#records;
  }

  /**
   * Where the node's list of pods comes from. `waiting`: there is none yet. `inUse`: from the saved records,
   * so it may be outdated and incomplete. `confirmed`: from the API.
   */
  get state(): 'waiting' | 'inUse' | 'confirmed' {
    return this.#state;
  }

  /** Resolves when the API has listed the node's pods. */
  get confirmed(): Promise<void> {
    return this.#confirmation.promise;
  }

  /** Stops waiting for the API: each informer shows its saved objects until its first list arrives. */
  use(): void {
    if (this.#state === 'waiting') this.#state = 'inUse';
    this.#use.resolve();
  }

  /** Calls the listener after each change of a record. */
  listen(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** @param value undefined removes the record */
  put(key: string, value: unknown): void {
    if (this.#records.get(key) === value) return;
    if (value === undefined) this.#records.delete(key);
    else this.#records.set(key, value);
    for (const listener of this.#listeners) listener();
  }

  /** @throws ApiError that counts as an outage, if the copy lacks the record */
  read(key: string): unknown {
    if (this.#records.has(key)) return this.#records.get(key);
    throw new ApiError('ServiceUnavailable', `the API does not answer, and this node has no copy of ${key}`);
  }

  /** Forgets the records that no pod of this node needs. */
  prune(): void {
    for (const key of unneededKeys(this.#records)) this.#records.delete(key);
  }

  /** Removes all records of a resource. */
  forget(resource: string): void {
    for (const [key] of this.#recordsOf(resource)) this.put(key, undefined);
    this.put(listedKey(resource), undefined);
    this.#selections.delete(resource);
  }

  /** Sets the keys of the objects that are recorded for a selective resource. */
  select(resource: string, keys: ReadonlySet<string>): void {
    const selection = this.#selections.get(resource);
    if (selection === undefined) return;
    const before = selection.keys;
    selection.keys = keys;
    for (const key of [...before, ...keys]) if (before.has(key) !== keys.has(key)) selection.record(key);
  }

  /** Records the objects of an informer. Returns the informer that the node must use in its place. */
  follow<Type>(resource: string, source: Informer<Type>, options: FollowLimits = {}): Informer<Type> {
    const { isLate = this.#use.promise, needsRecords, isSelective, signal } = options;
    const view = informerView(source);
    const saved = () => this.#recordsOf(resource).map(([, object]) => object as ApiObject);
    const record = (key: string): void => {
      if (signal?.aborted || !source.hasSynced()) return;
      const object =
        this.#selections.get(resource)?.keys.has(key) === false ? null : source.lister.byKey(key);
      this.put(recordKey(resource, splitKey(key)), (object && recordOf(resource, object)) ?? undefined);
    };
    if (isSelective) this.#selections.set(resource, { keys: new Set(saved().map(keyOf)), record });
    void isLate.then(() => {
      if (needsRecords && !this.#records.has(listedKey(resource))) return;
      if (!source.hasSynced() && !signal?.aborted) view.show(saved());
    });
    void source.synced.then(() => {
      if (signal?.aborted) return;
      for (const [key] of this.#recordsOf(resource)) this.put(key, undefined);
      source.listen(({ old, next }) => record(keyOf((next ?? old) as ApiObject)));
      if (needsRecords) this.put(listedKey(resource), true);
      view.show(null);
      if (resource !== 'pods') return;
      this.#state = 'confirmed';
      this.#confirmation.resolve();
    });
    return view;
  }

  /** Returns a client that records the objects which it reads for pods. */
  recording(client: ApiClient): ApiClient {
    const record = <T extends ApiObject | null>(ref: ObjectRef, object: T): T => {
      const { resource } = ref;
      if (podResources.has(resource))
        this.put(recordKey(resource, ref), object && recordOf(resource, object));
      return object;
    };
    return {
      ...client,
      get: async (ref) => record(ref, await client.get(ref)),
      find: async (ref) => record(ref, await client.find(ref)),
    };
  }

  /** Returns a client that reads objects from the copy if the API is unavailable. */
  withFallback(client: ApiClient): ApiClient {
    const saved = <Type>(ref: ObjectRef<Type>, error: unknown): Typed<Type> | null => {
      if (!isOutage(error) || this.#state === 'waiting') throw error;
      return this.read(recordKey(ref.resource, ref)) as Typed<Type> | null;
    };
    return {
      ...client,
      get: (ref) => client.get(ref).catch((error) => saved(ref, error) ?? Promise.reject(error)),
      find: (ref) => client.find(ref).catch((error) => saved(ref, error)),
    };
  }

  #recordsOf(resource: string): readonly [string, unknown][] {
    return [...this.#records].filter(([key]) => resourceOf(key) === resource);
  }
}
