/**
 * Passes the changes of the state to listeners as they are applied on this node. On a spare, which has no
 * state of its own, the changes come from the leader.
 */
import { pause, type StoreClock } from './clock.ts';
import type { Change } from './state-machine/model.ts';
import type { ChangesPage, StateView } from './state-machine/reading.ts';
import type { LiveChanges } from './store-core.ts';

export interface LiveDependencies {
  readonly clock: StoreClock;
  /** The local state, or null if it is not being replicated from the leader. */
  local(): StateView | null;
  /**
   * Asks the leader for the changes from revision `from` on, and waits until there are some. Returns null if
   * the leader cannot be asked now. If `from` is null, returns only the leader's current revision.
   */
  remote(from: number | null, previous: boolean): Promise<ChangesPage | null>;
}

interface Listener {
  readonly previous: boolean;
  readonly hear: (live: LiveChanges) => void;
}

const revisionsAtOnce = 500;
/** Pause between two requests to the leader. */
const remotePauseMilliseconds = 50;
/** A node that has lost its leader waits this long, because the next one often follows at once. */
const lostPauseMilliseconds = 250;
const noChanges: readonly Change[] = [];

export class LiveStream {
  readonly #around: LiveDependencies;
  readonly #listeners = new Set<Listener>();
  readonly #waiters = new Set<() => void>();
  /**
   * All changes up to this revision were passed on. Null without listeners, and on a spare until the leader
   * has answered.
   */
  #told: number | null = null;
  #polling = false;
  #closed = false;

  constructor(around: LiveDependencies) {
    this.#around = around;
  }

  /**
   * Calls `hear` with the current revision, and then with all later changes, until the returned function is
   * called. On a spare, the first call waits for the leader's answer.
   */
  listen(previous: boolean, hear: (live: LiveChanges) => void): () => void {
    const listener = { previous, hear };
    this.#listeners.add(listener);
    const view = this.#around.local();
    if (view !== null) {
      this.#told ??= view.number('revision');
      const told = this.#told;
      hear({ changes: noChanges, since: told, through: told, gap: false });
    }
    if (view === null) void this.#poll(0);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#told = null;
    };
  }

  /** Passes new changes on to the listeners. Must be called after entries were applied on this node. */
  applied(): void {
    for (const waiter of this.#waiters) waiter();
    const view = this.#around.local();
    if (this.#listeners.size === 0 || view === null) return;
    for (;;) {
      const newest = view.number('revision');
      this.#told ??= newest;
      if (newest < this.#told) this.#startOver(newest);
      if (newest <= this.#told) return;
      this.#tell(view.changes(this.#told + 1, revisionsAtOnce, this.#wantsPrevious()), newest);
    }
  }

  /** Call it whenever the replication of the local state may have ended. */
  changed(): void {
    if (!this.#polling && this.#needsLeader()) void this.#poll(lostPauseMilliseconds);
  }

  /**
   * Resolves when revision `from` has been applied on this node, or after the time limit. Resolves at once if
   * the local state is not being replicated from the leader.
   */
  reached(from: number, milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        cancel();
        this.#waiters.delete(look);
        resolve();
      };
      const look = (): void => {
        const view = this.#around.local();
        if (view === null || view.number('revision') >= from) finish();
      };
      const cancel = this.#around.clock.after(milliseconds, finish);
      this.#waiters.add(look);
      look();
    });
  }

  close(): void {
    this.#closed = true;
    this.#listeners.clear();
    for (const waiter of this.#waiters) waiter();
  }

  #wantsPrevious(): boolean {
    for (const { previous } of this.#listeners) if (previous) return true;
    return false;
  }

  /**
   * Reports a gap to the listeners, because the local state is older than the changes that they have
   * received. This happens when a spare becomes a replica. The local state catches up later.
   */
  #startOver(newest: number): void {
    this.#told = newest;
    for (const { hear } of this.#listeners)
      hear({ changes: noChanges, since: newest, through: newest, gap: true });
  }

  #tell(page: ChangesPage, newest: number): void {
    const since = this.#told ?? 0;
    const gap = page.kind === 'compacted';
    const changes = gap ? noChanges : page.changes;
    const through = gap ? newest : page.through;
    this.#told = through;
    for (const { hear } of this.#listeners) hear({ changes, since, through, gap });
  }

  #needsLeader(): boolean {
    return this.#listeners.size > 0 && !this.#closed && this.#around.local() === null;
  }

  /** Asks the leader for changes, until the local state is being replicated again. */
  async #poll(firstPauseMilliseconds: number): Promise<void> {
    if (this.#polling) return;
    this.#polling = true;
    if (firstPauseMilliseconds > 0) await pause(this.#around.clock, firstPauseMilliseconds);
    while (this.#needsLeader()) {
      await this.#pollOnce();
      await pause(this.#around.clock, remotePauseMilliseconds);
    }
    this.#polling = false;
    if (!this.#closed) this.applied();
  }

  async #pollOnce(): Promise<void> {
    const from = this.#told === null ? null : this.#told + 1;
    const page = await this.#around.remote(from, this.#wantsPrevious());
    if (page === null || this.#listeners.size === 0) return;
    this.#told ??= page.kind === 'changes' ? page.through : page.oldest;
    this.#tell(page, page.kind === 'compacted' ? page.oldest - 1 : page.through);
  }
}
