/**
 * Runs many watches over one stream of live changes. A watcher reads history until it has caught up, and is
 * then fed from the stream. A watcher reads history again if it is too slow for the stream, or if the stream
 * had a gap. Nothing is queued for slow watchers, so they cannot fill the memory. No change is missed or
 * repeated.
 */
import { LastChanges } from './last-changes.ts';
import { after, type Change, type KeyRange, textOfKey } from './state-machine/model.ts';
import { StoreError, type WatchHandlers, type WatchRequest } from './store.ts';
import type { LiveChanges, StoreCore } from './store-core.ts';

interface Watcher {
  /** The first key of the range, and its end, as `textOfKey` returns them. */
  readonly key: string;
  readonly end: string;
  readonly range: KeyRange;
  readonly previous: boolean;
  readonly onBatch: WatchHandlers['onBatch'];
  /** The next revision to deliver. */
  next: number;
  /** True while the watcher is fed from the stream, false while it reads history. */
  live: boolean;
  /** Ends the wait for the stream. `#feed` then ends, or reads the history that the watcher has missed. */
  wake: () => void;
  /** Ends the watch with the error of `onBatch`. */
  fail: (error: unknown) => void;
}

export class WatchHub {
  /** Has keys only while there are watchers. */
  readonly lastChanges = new LastChanges();
  readonly #core: StoreCore;
  readonly #watchers = new Set<Watcher>();
  #stop: (() => void) | null = null;
  /** The revision up to which the stream has delivered everything. Null before its first message. */
  #through: number | null = null;
  /** Resolves with the first message of the stream. */
  #firstWord = Promise.withResolvers<void>();
  #previous = false;

  constructor(core: StoreCore) {
    this.#core = core;
  }

  /**
   * Resolves when `signal` aborts. Rejects with `StoreError` if the watch cannot continue, or with the error
   * of `onBatch`.
   */
  async watch(request: WatchRequest, handlers: WatchHandlers, signal: AbortSignal): Promise<void> {
    // A watch for new changes starts after all confirmed writes, even those that this node has not applied
    // yet.
    const newest = await this.#core.revision({ serializable: request.startRevision !== 0 });
    const watcher: Watcher = {
      key: textOfKey(request.key),
      end: textOfKey(request.end ?? after(request.key)),
      range: copyRange(request),
      previous: request.previous === true,
      onBatch: handlers.onBatch,
      next: request.startRevision === 0 ? newest + 1 : request.startRevision,
      live: false,
      wake: () => {},
      fail: () => {},
    };
    handlers.onStarted(newest, () => watcher.next - 1);
    this.#add(watcher);
    const onAbort = (): void => watcher.wake();
    signal.addEventListener('abort', onAbort);
    try {
      await this.#feed(watcher, signal);
    } finally {
      signal.removeEventListener('abort', onAbort);
      this.#remove(watcher);
    }
  }

  async #feed(watcher: Watcher, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const before = watcher.next;
      if (!this.#isCaughtUp(watcher)) await this.#readHistory(watcher, signal);
      // If the read has delivered changes, continue reading. Otherwise, wait for the stream: either the
      // watcher has caught up, or this node has just become a replica again and its state is behind the
      // stream. Repeating the read at once would be a busy loop that blocks the thread.
      if (watcher.next !== before || signal.aborted) continue;
      watcher.live = true;
      await new Promise<void>((resolve, reject) => {
        watcher.wake = resolve;
        watcher.fail = reject;
      });
      watcher.live = false;
    }
  }

  #isCaughtUp(watcher: Watcher): boolean {
    return this.#through !== null && watcher.next > this.#through;
  }

  async #readHistory(watcher: Watcher, signal: AbortSignal): Promise<void> {
    const page = await this.#core.changes(watcher.next, watcher.previous, watcher.range);
    if (page.kind === 'compacted') {
      const text = `revision ${watcher.next} is compacted; the oldest that can be watched is ${page.oldest}`;
      throw new StoreError('compacted', text, page.oldest);
    }
    if (signal.aborted) return;
    await this.#deliver(watcher, page.changes, keysOf(page.changes), page.through);
    if (this.#through === null) await this.#firstWord.promise;
  }

  /** @param keys the key of each change */
  #deliver(
    watcher: Watcher,
    changes: readonly Change[],
    keys: readonly string[],
    through: number,
  ): void | Promise<void> {
    const { key, end, next } = watcher;
    watcher.next = Math.max(next, through + 1);
    let wanted: Change[] | null = null;
    for (let index = 0; index < keys.length; index += 1) {
      if (keys[index]! < key || keys[index]! >= end || changes[index]!.modifyRevision < next) continue;
      wanted ??= [];
      wanted.push(changes[index]!);
    }
    if (wanted === null) return;
    const seen = watcher.previous ? wanted : wanted.map(withoutPrevious);
    return watcher.onBatch({ changes: seen, revision: through });
  }

  #onLive(live: LiveChanges): void {
    this.lastChanges.hear(live);
    const { changes, since, through, gap } = live;
    const followsOn = !gap && (this.#through === null || this.#through === since);
    // After a gap, the stream may continue from an older state.
    this.#through = gap ? through : Math.max(this.#through ?? 0, through);
    this.#firstWord.resolve();
    const keys = keysOf(changes);
    for (const watcher of this.#watchers) {
      if (!watcher.live) continue;
      try {
        const busy =
          followsOn && watcher.next > since ? this.#deliver(watcher, changes, keys, through) : null;
        // A watcher that is behind reads the missing changes from history now. A watcher that is still
        // handling this batch checks afterwards whether it is behind.
        if (busy === null) watcher.wake();
        else if (busy !== undefined) this.#waitFor(watcher, busy);
      } catch (error) {
        watcher.live = false;
        watcher.fail(error);
      }
    }
  }

  #waitFor(watcher: Watcher, busy: Promise<void>): void {
    watcher.live = false;
    const { wake, fail } = watcher;
    busy.then(wake, fail);
  }

  #add(watcher: Watcher): void {
    this.#watchers.add(watcher);
    if (this.#stop !== null && (!watcher.previous || this.#previous)) return;
    this.#stop?.();
    this.#previous ||= watcher.previous;
    this.#stop = this.#core.listen(this.#previous, (live) => this.#onLive(live));
  }

  #remove(watcher: Watcher): void {
    this.#watchers.delete(watcher);
    if (this.#watchers.size > 0) return;
    this.#stop?.();
    this.#stop = null;
    this.lastChanges.clear();
    this.#through = null;
    this.#firstWord = Promise.withResolvers();
    this.#previous = false;
  }
}

/** Copies the keys. Otherwise each request to the core's thread would copy the buffers that contain them. */
function copyRange({ key, end }: KeyRange): KeyRange {
  return { key: new Uint8Array(key), end: end && new Uint8Array(end) };
}

function keysOf(changes: readonly Change[]): readonly string[] {
  return changes.map(({ key }) => textOfKey(key));
}

const stripped = new WeakMap<Change, Change>();

/**
 * Removes the previous version from a change. If one watcher requests previous versions, the stream contains
 * them for all watchers. The watchers that did not request them share one copy of the change, so that it is
 * encoded only once for them.
 */
function withoutPrevious(change: Change): Change {
  if (change.previous === undefined) return change;
  let without = stripped.get(change);
  if (without === undefined) {
    const { previous: _previous, ...rest } = change;
    without = rest;
    stripped.set(change, without);
  }
  return without;
}
