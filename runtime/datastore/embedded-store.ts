/**
 * The replicated store of this node. It is built on a `StoreCore`, which may run on another thread. The store
 * validates requests before they reach the core, reads ranges page by page, and feeds watches.
 */
import { OutcomeUnknownError } from './commands-in-flight.ts';
import {
  type CommandBody,
  type CommandResult,
  findProblem,
  findQueryProblem,
} from './state-machine/commands.ts';
import type { KeyValue, RangeQuery } from './state-machine/model.ts';
import { isPlain, needsValues, selectItems } from './state-machine/range-query.ts';
import {
  type Alarm,
  type LeaseInfo,
  type RangeResult,
  type ReadOptions,
  type Store,
  StoreError,
  type StoreStatus,
  type Transaction,
  type TransactionResult,
  type WatchHandlers,
  type WatchRequest,
} from './store.ts';
import type { CorePage, StoreCore } from './store-core.ts';
import { WatchHub } from './watch-hub.ts';

const maxItemsInAPage = 256;
/** Generated lease ids are below 2^48, so that every client can represent them exactly. */
const leaseIdLimit = 2 ** 48;

export class EmbeddedStore implements Store {
  readonly #core: StoreCore;
  readonly #random: () => number;
  readonly #hub: WatchHub;
  /** The highest revision that a write of this store has returned. */
  #written = 0;

  constructor(core: StoreCore, random: () => number) {
    this.#core = core;
    this.#random = random;
    this.#hub = new WatchHub(core);
  }

  async range(query: RangeQuery, options: ReadOptions = {}): Promise<RangeResult> {
    const problem = findQueryProblem(query);
    if (problem !== null) throw new StoreError(problem.code, problem.text);
    if (query.countOnly) return this.#countOnly(query, options);
    const guessed = options.isGuess === true ? this.#guess(query) : null;
    if (guessed !== null) return guessed;
    const limit = query.limit ?? 0;
    // Read one item more than the limit, to find out whether there are more.
    const most = isPlain(query) && limit > 0 ? limit + 1 : Number.POSITIVE_INFINITY;
    const { items, revision, count } = await this.#readPages(query, most, options);
    return { revision, ...selectItems(query, items, count) };
  }

  async transact(transaction: Transaction): Promise<TransactionResult> {
    const { compare = [], success, failure = [] } = transaction;
    const result = await this.#execute({ kind: 'transaction', compare, success, failure });
    if (result.kind !== 'transaction')
      throw new StoreError('unavailable', 'the result belongs to another request');
    return { revision: result.revision, succeeded: result.succeeded, results: result.results };
  }

  async compact(revision: number): Promise<{ readonly revision: number }> {
    return { revision: (await this.#execute({ kind: 'compact', revision })).revision };
  }

  watch(request: WatchRequest, handlers: WatchHandlers, signal: AbortSignal): Promise<void> {
    const problem = findQueryProblem({ key: request.key, end: request.end, revision: request.startRevision });
    if (problem !== null) return Promise.reject(new StoreError(problem.code, problem.text));
    if (request.end !== undefined && Buffer.compare(request.key, request.end) >= 0)
      return Promise.reject(
        new StoreError('invalid', 'the range to watch is empty: its end is not after its key'),
      );
    return this.#hub.watch(request, handlers, signal);
  }

  async grantLease(id: number, seconds: number): Promise<{ readonly id: number; readonly seconds: number }> {
    const lease = id === 0 ? 1 + Math.floor(this.#random() * (leaseIdLimit - 1)) : id;
    await this.#execute({ kind: 'grantLease', lease, seconds });
    return { id: lease, seconds };
  }

  async revokeLease(id: number): Promise<{ readonly revision: number }> {
    return { revision: (await this.#execute({ kind: 'revokeLease', lease: id, granted: 0 })).revision };
  }

  keepLeaseAlive(id: number): Promise<number> {
    return this.#core.keepLeaseAlive(id);
  }

  lease(id: number, withKeys: boolean): Promise<LeaseInfo> {
    return this.#core.lease(id, withKeys);
  }

  leases(): Promise<readonly number[]> {
    return this.#core.leases();
  }

  status(): Promise<StoreStatus> {
    return this.#core.status();
  }

  disarm(alarm: Alarm): Promise<void> {
    return this.#core.disarm(alarm);
  }

  defragment(): Promise<void> {
    return this.#core.defragment();
  }

  hash(revision: number): ReturnType<Store['hash']> {
    return this.#core.hash(revision);
  }

  async snapshot(onPiece: (piece: Uint8Array, remainingBytes: number) => Promise<void>): Promise<void> {
    const { id, sizeBytes } = await this.#core.openSnapshot();
    try {
      for (let offset = 0; offset < sizeBytes;) {
        const piece = await this.#core.snapshotPiece(id, offset);
        if (piece.length === 0) throw new StoreError('unavailable', 'the snapshot ended too early');
        offset += piece.length;
        await onPiece(piece, sizeBytes - offset);
      }
    } finally {
      await this.#core.closeSnapshot(id);
    }
  }

  async close(): Promise<void> {}

  async #execute(body: CommandBody): Promise<CommandResult> {
    const problem = findProblem(body);
    if (problem !== null) throw new StoreError(problem.code, problem.text);
    const result = await this.#core.execute(body);
    this.#written = Math.max(this.#written, result.revision);
    if (result.kind !== 'refused') return result;
    if (result.code === 'sessionExpired') throw new OutcomeUnknownError(result.reason);
    throw new StoreError(result.code, result.reason, result.at > 0 ? result.at : undefined);
  }

  /** On a spare, the live changes are late. A guess that lacks this store's own writes would be useless. */
  #guess({ key, ...others }: RangeQuery): RangeResult | null {
    return Object.keys(others).length === 0 ? this.#hub.lastChanges.read(key, this.#written) : null;
  }

  async #countOnly(query: RangeQuery, options: ReadOptions): Promise<RangeResult> {
    const { key, end, revision = 0 } = query;
    const { serializable = false, withoutLeader = false } = options;
    const page = checked(
      await this.#core.page({
        key,
        end,
        revision,
        maxItems: 0,
        keysOnly: true,
        serializable,
        withoutLeader,
        count: true,
      }),
    );
    return { revision: page.revision, items: [], more: false, count: page.count ?? 0 };
  }

  /**
   * Reads up to `most` items, page by page. All pages are read at the revision of the first page, so that the
   * items belong to one state.
   */
  async #readPages(
    query: RangeQuery,
    most: number,
    { serializable = false, withoutLeader = false, hint: given }: ReadOptions,
  ): Promise<{ readonly items: KeyValue[]; readonly revision: number; readonly count: number }> {
    const { key, end } = query;
    const keysOnly = !needsValues(query);
    const count = most !== Number.POSITIVE_INFINITY;
    const hint = keysOnly ? undefined : given;
    // With a hint, few items may match, so a small limit must not make the pages small.
    const lengthOf = (missing: number): number =>
      hint === undefined ? Math.min(missing, maxItemsInAPage) : maxItemsInAPage;
    const first = checked(
      await this.#core.page({
        key,
        end,
        revision: query.revision ?? 0,
        maxItems: lengthOf(most),
        keysOnly,
        serializable,
        withoutLeader,
        count,
        hint,
      }),
    );
    const items = [...first.items];
    let { next } = first;
    // If the first page is full, so many items match that searching the other pages is probably useless.
    const isHintUseful = first.items.length < maxItemsInAPage;
    while (next !== null && items.length < most) {
      const page = checked(
        await this.#core.page({
          key: next,
          end,
          revision: first.readAt,
          maxItems: lengthOf(most - items.length),
          keysOnly,
          serializable: true,
          withoutLeader,
          count: false,
          hint: isHintUseful ? hint : undefined,
        }),
      );
      items.push(...page.items);
      next = page.next;
    }
    return { items, revision: first.revision, count: first.count ?? items.length };
  }
}

function checked(page: CorePage): Extract<CorePage, { kind: 'page' }> {
  switch (page.kind) {
    case 'page':
      return page;
    case 'compacted': {
      const text = `the revision is compacted; the oldest that can be read is ${page.oldest}`;
      throw new StoreError('compacted', text, page.oldest);
    }
    case 'future': {
      const text = `the revision is in the future; the newest is ${page.revision}`;
      throw new StoreError('future', text, page.revision);
    }
  }
}
