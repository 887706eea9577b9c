/**
 * Stores objects in the datastore, and converts between resource versions and revisions. A write succeeds
 * only if the object still has the revision that was read. Otherwise `change` reads the object and calls
 * `decide` again.
 * (k8s.io/apiserver/pkg/storage/etcd3/store.go)
 */
import { OutcomeUnknownError } from '../../../datastore/commands-in-flight.ts';
import { type KeyValue, prefixEnd } from '../../../datastore/state-machine/model.ts';
import { type ReadOptions, type Store, StoreError } from '../../../datastore/store.ts';
import type { ValueHint } from '../../../datastore/value-hint.ts';
import { type ApiObject, decodeFromStore, encodeForStore } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import { continueAfter, encodeContinue } from './continue-token.ts';
import { type ListPlan, parseResourceVersion } from './list-plan.ts';

/** An object in the datastore. */
export interface StoredObject {
  /** The key without the resource's prefix: `NAMESPACE/NAME` or `NAME`. */
  readonly place: string;
  /** The object in the served version, encoded as in the datastore. */
  readonly bytes: Uint8Array;
  readonly revision: number;
}

export interface StoredList {
  readonly items: readonly StoredObject[];
  /** The resource version of the list. */
  readonly revision: number;
  /** The token for the next page; '' on the last one. */
  readonly continue: string;
  /** The number of objects on further pages; null on the last one. */
  readonly remaining: number | null;
}

/** The result of a decision: the new state of the object, or its deletion. */
export type Decision =
  | { readonly kind: 'store'; readonly object: ApiObject }
  /** Delete the object from the datastore. */
  | { readonly kind: 'delete' };

/** Decides on the basis of the stored object. If it throws, nothing is written. */
export type Decide = (current: ApiObject) => Decision | Promise<Decision>;

/** A decision, with the stored object on which it is based. */
type Step = { readonly current: StoredObject } & (
  | { readonly kind: 'keep' }
  | (Decision & { readonly before: ApiObject })
);

export interface Outcome {
  readonly kind: 'stored' | 'kept' | 'deleted';
  /** The current object. If it was deleted, its last state with the revision of the deletion. */
  readonly object: StoredObject;
}

/**
 * Returns the claims of an object: values that no other object may hold at the same time, such as addresses.
 * They are stored in the same transaction as the object.
 */
export type ClaimsOf = (object: ApiObject) => readonly string[];

/** Other objects hold these claims. */
export class ClaimsTakenError extends Error {
  override readonly name = 'ClaimsTakenError';
  readonly claims: readonly string[];

  constructor(claims: readonly string[]) {
    super(`held by others: ${claims.join(', ')}`);
    this.claims = claims;
  }
}

/** Converts between the stored version of a kind and the served one. */
export interface Conversion {
  /** Converts all objects of a list together. Must return as many, in the same order. */
  readonly toServed: (stored: readonly ApiObject[]) => readonly ApiObject[] | Promise<readonly ApiObject[]>;
  readonly toStored: (served: ApiObject) => ApiObject | Promise<ApiObject>;
}

export interface ObjectStoreOptions {
  /** Null if objects are stored in the version that is served. */
  readonly conversion?: Conversion | null | undefined;
  readonly store: Store;
  readonly claimsOf?: ClaimsOf | undefined;
  /** Begins and ends with a slash, such as `/registry/pods/`. */
  readonly prefix: string;
  /** Returns the lease with which each written object expires. Default: objects do not expire. */
  readonly leaseOf?: (() => Promise<number>) | undefined;
}

/**
 * All methods reject with `ApiError`, and writes also with `ClaimsTakenError`. Errors of callbacks are passed
 * on.
 */
export class ObjectStore {
  readonly #datastore: Store;
  readonly #prefix: string;
  readonly #prefixBytes: number;
  readonly #claimsOf: ClaimsOf;
  readonly #conversion: Conversion | null;
  readonly #leaseOf: (() => Promise<number>) | undefined;

  constructor({ store, prefix, claimsOf, conversion, leaseOf }: ObjectStoreOptions) {
    this.#leaseOf = leaseOf;
    this.#conversion = conversion ?? null;
    this.#claimsOf = claimsOf ?? (() => []);
    this.#datastore = store;
    this.#prefix = prefix;
    this.#prefixBytes = Buffer.byteLength(prefix);
  }

  /** @returns null if the object exists already */
  async create(place: string, object: ApiObject): Promise<StoredObject | null> {
    return await this.#write(place, 0, object, []);
  }

  /**
   * @param resourceVersion '' for the newest state; '0' for this node's local state; any other version for a
   * state that is at least as new as that version
   * @returns null if there is no such object
   */
  async get(place: string, resourceVersion = ''): Promise<StoredObject | null> {
    const least = resourceVersion === '' ? 0 : parseResourceVersion(resourceVersion);
    const serializable = resourceVersion !== '' && least === 0;
    const { items, revision } = await asked(
      this.#datastore.range({ key: this.#key(place) }, { serializable }),
    );
    if (revision < least) throw tooLarge(least, revision);
    return (await this.#toStored(items.slice(0, 1)))[0] ?? null;
  }

  /**
   * @param below the namespace and a slash, or '' for all namespaces
   * @param hint about the served bytes. With it, the list may lack unwanted objects, and `remaining` includes
   * them
   */
  async list(below: string, plan: ListPlan, hint?: ValueHint): Promise<StoredList> {
    // The datastore can search only the stored version.
    const options = this.#conversion === null ? { hint } : {};
    const { revision, items: found, more, count } = await this.#range(below, plan, options);
    const items = await this.#toStored(found);
    const last = items.at(-1);
    if (!more || last === undefined) return { items, revision, continue: '', remaining: null };
    return {
      items,
      revision,
      continue: continueAfter(last.place, below, revision),
      remaining: count - items.length,
    };
  }

  /**
   * Changes or deletes an object. If another write changes the object meanwhile, `decide` is called again.
   * @param decide gets the stored object, and throws to refuse the change
   * @returns null if there is no such object, or if another write has deleted it
   */
  async change(place: string, decide: Decide): Promise<Outcome | null> {
    // Begin with this node's copy, which avoids a round trip to the leader. A successful write proves that
    // the copy was current, because the write compares the revision. After any other result, a linearizable
    // read must show whether the copy was current.
    const copy = await this.#guess(place);
    const guess = copy === null ? null : this.#decideOn(copy, decide);
    const step = (await guess?.catch(() => null)) ?? null;
    let outcome =
      step === null || step.kind === 'keep' ? null : await this.#carryOut(step).catch(ignoreClaims);
    while (outcome === null) {
      const current = await this.get(place);
      if (current === null) return null;
      const proven = current.revision === copy?.revision ? guess : null;
      outcome = await this.#carryOut(await (proven ?? this.#decideOn(current, decide)));
    }
    return outcome;
  }

  /** A dry run of `change`: writes nothing. The returned object has its current revision. */
  async foresee(place: string, decide: Decide): Promise<Outcome | null> {
    const current = await this.get(place);
    if (current === null) return null;
    const decision = await decide(decodeFromStore(current.bytes, current.revision));
    if (decision.kind === 'delete') return { kind: 'deleted', object: current };
    return { kind: 'stored', object: { ...current, bytes: encodeForStore(decision.object) } };
  }

  async #guess(place: string): Promise<StoredObject | null> {
    const how = { serializable: true, isGuess: true };
    const { items } = await asked(this.#datastore.range({ key: this.#key(place) }, how));
    return (await this.#toStored(items))[0] ?? null;
  }

  async #decideOn(current: StoredObject, decide: Decide): Promise<Step> {
    const before = decodeFromStore(current.bytes, current.revision);
    const decision = await decide(before);
    // An object that has not changed is not written, so it keeps its resource version.
    const isSame =
      decision.kind === 'store' && Buffer.compare(encodeForStore(decision.object), current.bytes) === 0;
    return isSame ? { kind: 'keep', current } : { ...decision, current, before };
  }

  /** @returns null if the object has changed since it was read */
  async #carryOut(step: Step): Promise<Outcome | null> {
    const { current } = step;
    if (step.kind === 'keep') return { kind: 'kept', object: current };
    if (step.kind === 'delete') return await this.#delete(current, step.before);
    const object = await this.#write(
      current.place,
      current.revision,
      step.object,
      this.#claimsOf(step.before),
    );
    return object === null ? null : { kind: 'stored', object };
  }

  async #delete(current: StoredObject, before: ApiObject): Promise<Outcome | null> {
    const key = this.#key(current.place);
    const { succeeded, revision } = await asked(
      this.#datastore.transact({
        compare: [{ key, target: 'modifyRevision', is: current.revision }],
        success: [{ operation: 'delete', key }, ...release(this.#claimsOf(before))],
      }),
    );
    return succeeded ? { kind: 'deleted', object: { ...current, revision } } : null;
  }

  /**
   * Stores the object if it still has the revision `expected`. If `expected` is 0, the object must not exist
   * yet.
   * @returns null if the revision differs
   */
  async #write(
    place: string,
    expected: number,
    next: ApiObject,
    held: readonly string[],
  ): Promise<StoredObject | null> {
    try {
      return await this.#writeWhole(place, expected, next, held);
    } catch (error) {
      const smaller = withoutOwners(next);
      const isTooLarge = error instanceof ApiError && error.reason === 'RequestEntityTooLarge';
      if (!isTooLarge || smaller === null) throw error;
      return await this.#writeWhole(place, expected, smaller, held);
    }
  }

  async #writeWhole(
    place: string,
    expected: number,
    next: ApiObject,
    held: readonly string[],
  ): Promise<StoredObject | null> {
    const key = this.#key(place);
    const value = encodeForStore((await this.#conversion?.toStored(next)) ?? next);
    const wanted = this.#claimsOf(next);
    const added = wanted.filter((claim) => !held.includes(claim));
    const lease = this.#leaseOf === undefined ? {} : { lease: await asked(this.#leaseOf()) };
    const { succeeded, revision } = await asked(
      this.#datastore.transact({
        compare: [
          { key, target: 'modifyRevision', is: expected },
          ...added.map((claim) => ({ key: claimKey(claim), target: 'modifyRevision', is: 0 }) as const),
        ],
        success: [
          { operation: 'put', key, value, ...lease },
          ...added.map((claim) => ({ operation: 'put', key: claimKey(claim), value: key }) as const),
          ...release(held.filter((claim) => !wanted.includes(claim))),
        ],
      }),
    );
    if (succeeded)
      return { place, bytes: this.#conversion === null ? value : encodeForStore(next), revision };
    await this.#checkClaims(added);
    return null;
  }

  async #checkClaims(claims: readonly string[]): Promise<void> {
    const ranges = claims.map((claim) => this.#datastore.range({ key: claimKey(claim) }));
    const found = await asked(Promise.all(ranges));
    const taken = claims.filter((_, index) => found[index]?.items.length !== 0);
    if (taken.length > 0) throw new ClaimsTakenError(taken);
  }

  async #range(below: string, plan: ListPlan, options: ReadOptions) {
    const start = plan.kind === 'continue' ? plan.start : '';
    const query = {
      key: this.#key(below + start),
      end: prefixEnd(this.#key(below)),
      limit: plan.limit,
    };
    switch (plan.kind) {
      case 'newest':
        return await asked(this.#datastore.range(query, options));
      case 'any':
        return await asked(this.#datastore.range(query, { ...options, serializable: true }));
      case 'notOlderThan': {
        const result = await asked(this.#datastore.range(query, options));
        if (result.revision < plan.revision) throw tooLarge(plan.revision, result.revision);
        return result;
      }
      case 'exact': {
        const result = await asked(this.#datastore.range({ ...query, revision: plan.revision }, options));
        return { ...result, revision: plan.revision };
      }
      case 'continue': {
        if (plan.revision === -1) return await asked(this.#datastore.range(query, options));
        const result = await this.#atOldRevision({ ...query, revision: plan.revision }, options, plan.start);
        return { ...result, revision: plan.revision };
      }
    }
  }

  /**
   * If the revision has been compacted, the error has a token by which the client can get the remaining
   * objects at the newest revision.
   */
  async #atOldRevision(query: Parameters<Store['range']>[0], options: ReadOptions, start: string) {
    try {
      return await this.#datastore.range(query, options);
    } catch (error) {
      if (error instanceof StoreError && error.code === 'compacted') {
        throw new ApiError('Expired', expiredContinue, undefined, {
          continue: encodeContinue({ revision: -1, start }),
        });
      }
      throw toApiError(error);
    }
  }

  #key(place: string): Uint8Array {
    return Buffer.from(this.#prefix + place);
  }

  async #toStored(found: readonly KeyValue[]): Promise<StoredObject[]> {
    const bytes = await servedBytes(
      found.map(({ value }) => value),
      this.#conversion,
    );
    return found.map(({ key, modifyRevision }, index) => {
      const whole = Buffer.isBuffer(key) ? key : Buffer.from(key.buffer, key.byteOffset, key.byteLength);
      const place = whole.toString('utf8', this.#prefixBytes);
      return { place, bytes: bytes[index] as Uint8Array, revision: modifyRevision };
    });
  }
}

/** Converts stored objects to the version that is served. */
export async function servedBytes(
  stored: readonly Uint8Array[],
  conversion: Conversion | null,
): Promise<readonly Uint8Array[]> {
  if (conversion === null || stored.length === 0) return stored;
  const served = await conversion.toServed(stored.map((bytes) => decodeFromStore(bytes, 0)));
  return served.map(encodeForStore);
}

/**
 * Frees space in an object that is being deleted, by removing its managed fields. Otherwise, adding the
 * deletion timestamp could make the object too large for the datastore, and it could never be deleted.
 * @returns null if there is nothing to remove
 */
function withoutOwners(object: ApiObject): ApiObject | null {
  const { managedFields, ...metadata } = object.metadata;
  if (!metadata.deletionTimestamp || !Array.isArray(managedFields)) return null;
  return { ...object, metadata };
}

/**
 * Turns a `ClaimsTakenError` into null, so that the change is tried again with the current object. The error
 * can be spurious: the object itself may hold the claim, although its outdated copy does not show it.
 */
function ignoreClaims(error: unknown): null {
  if (error instanceof ClaimsTakenError) return null;
  throw error;
}

function claimKey(claim: string): Uint8Array {
  return Buffer.from(`/registry/claims/${claim}`);
}

function release(claims: readonly string[]) {
  return claims.map((claim) => ({ operation: 'delete', key: claimKey(claim) }) as const);
}

const expiredContinue =
  'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.';

async function asked<Answer>(answer: Promise<Answer>): Promise<Answer> {
  try {
    return await answer;
  } catch (error) {
    throw toApiError(error);
  }
}

function toApiError(error: unknown): unknown {
  if (!(error instanceof StoreError)) return error;
  // Leave out `retryAfterSeconds`. If it were set, clients would repeat a write that may have succeeded.
  if (error instanceof OutcomeUnknownError)
    return new ApiError(
      'Timeout',
      `Timeout: request did not complete within the allotted timeout: ${error.message}`,
      {},
    );
  switch (error.code) {
    case 'compacted':
      return new ApiError('Expired', 'The resourceVersion for the provided list is too old.');
    case 'future':
      return tooLarge(null, error.revision ?? 0);
    case 'tooLarge':
      return new ApiError('RequestEntityTooLarge', error.message);
    case 'noSpace':
      // The store's own text blames its space limit even if the disk is full. That text is replicated state.
      return new ApiError(
        'InternalError',
        'the datastore is full: its disk is nearly full, or it has reached its space limit. "trivet status" names what fills a disk. Deleting still works',
      );
    case 'unavailable':
    case 'notLeader':
      return new ApiError('ServiceUnavailable', `the datastore does not answer: ${error.message}`, {
        retryAfterSeconds: 1,
      });
    default:
      return new ApiError('InternalError', error.message);
  }
}

function tooLarge(wanted: number | null, current: number): ApiError {
  const versions = wanted === null ? `the newest is ${current}` : `${wanted}, current: ${current}`;
  return new ApiError('Timeout', `Too large resource version: ${versions}`, {
    causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
    retryAfterSeconds: 1,
  });
}
