/**
 * The replicated state: applies committed entries to `state.db`. It is deterministic and uses neither a clock
 * nor random numbers. Entries that were already applied are skipped, so the log may be replayed from any
 * entry before the applied index. Reads through `view` see applied entries at once. `commit` writes the
 * entries to the file. Commits need not be frequent, because the log has the entries too.
 */
import type { Configuration, Entry, LogIndex, Term } from '../../raft/types.ts';
import { type Applied, Applier } from './applying.ts';
import type { CommandResult } from './commands.ts';
import { Hashing } from './hashing.ts';
import { StateView } from './reading.ts';
import { Sweeper } from './sweeping.ts';
import { asStateError, openForWriting, serializeState, type Writer } from './tables.ts';

export type { Applied } from './applying.ts';

type DecodeConfiguration = (data: Uint8Array) => Configuration | null;

/** Maximum number and total size of the applied entries that are not committed yet. */
const maxUncommittedEntries = 2_000;
const maxUncommittedBytes = 4 * 1024 * 1024;
/**
 * Applied entries are also committed when their size reaches this fraction of the write-ahead log's maximum
 * size.
 */
const uncommittedShare = 0.25;

export class StateMachine {
  readonly view: StateView;
  readonly #file: string;
  readonly #writer: Writer;
  readonly #applier: Applier;
  readonly #sweeper: Sweeper;
  readonly #maxUncommittedBytes: number;
  /**
   * Entries that were applied since the last commit. They are kept because SQLite rolls back the whole
   * transaction if there is no space.
   */
  #uncommitted: Entry[] = [];
  #uncommittedBytes = 0;
  /** Entries that were rolled back. They must be applied again before any others. */
  #again: Entry[] = [];
  #applied: Applied;

  /** `name` identifies the state in error messages. */
  constructor(writer: Writer, name: string, writeAheadBytes = Number.POSITIVE_INFINITY) {
    this.#maxUncommittedBytes = Math.min(maxUncommittedBytes, writeAheadBytes * uncommittedShare);
    this.#file = name;
    this.#writer = writer;
    this.view = new StateView(writer);
    this.#applier = new Applier(writer, this.view);
    this.#sweeper = new Sweeper(writer, this.view);
    this.#applied = this.#readApplied();
  }

  applied(): Applied {
    return this.#applied;
  }

  /** The configuration at the applied index. Null if the node does not have one yet. */
  configuration(): Configuration | null {
    const text = this.view.text('configuration');
    return text === null ? null : (JSON.parse(text) as Configuration);
  }

  /** Sets the configuration before the first entry. Only for the node that creates the cluster. */
  setInitialConfiguration(configuration: Configuration): void {
    this.#guard(() => {
      this.#begin();
      this.#applier.setConfiguration(configuration);
    });
    this.commit();
  }

  /**
   * Applies entries in order, all or none. `decodeConfiguration` decodes the data of a configuration entry.
   * Returns the result of each command by its entry's index. Throws `StateError`; after 'full' the same call
   * may be repeated. Some entries may have been applied before the commit failed. The repeated call returns
   * their results too, because their callers are still waiting.
   */
  apply(entries: readonly Entry[], decodeConfiguration: DecodeConfiguration): Map<LogIndex, CommandResult> {
    const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
    const repeated = [...this.#applyAgain(decodeConfiguration)].filter(([index]) => index >= first);
    const results = new Map([...repeated, ...this.#applyAll(entries, decodeConfiguration)]);
    const full =
      this.#uncommitted.length >= maxUncommittedEntries ||
      this.#uncommittedBytes >= this.#maxUncommittedBytes;
    if (full) this.commit();
    return results;
  }

  /** Whether writes are refused because the space limit is reached. */
  get isSpaceAlarmed(): boolean {
    return this.#applier.isSpaceAlarmed;
  }

  /** Increases with every change of the leases. */
  get leaseChanges(): number {
    return this.#applier.leaseChanges;
  }

  /** Whether applied entries were rolled back, so that `apply` must be called again. */
  get isBehind(): boolean {
    return this.#again.length > 0;
  }

  get hasUncommitted(): boolean {
    return this.#writer.inTransaction;
  }

  /**
   * Commits the applied entries to the file. If the commit throws `StateError`, the next `apply` applies the
   * entries again.
   */
  commit(): void {
    if (!this.#writer.inTransaction) return;
    this.#guard(() => {
      this.#applier.flush(this.#applied);
      this.#writer.exec('COMMIT');
    });
    this.#uncommitted = [];
    this.#uncommittedBytes = 0;
  }

  /**
   * Removes some of the history that compaction has made unreadable. Returns false if nothing is left to
   * remove, or if rolled-back entries must be applied first. Throws `StateError`.
   */
  sweep(maxChanges: number): boolean {
    if (this.#again.length > 0 || !this.#sweeper.isDue) return false;
    this.#guard(() => {
      this.#begin();
      this.#sweeper.step(maxChanges);
    });
    return this.#sweeper.isDue;
  }

  /** Returns free pages to the file system. Returns false if none are left. Throws `StateError`. */
  releasePages(most: number): boolean {
    this.commit();
    this.#guard(() => this.#writer.pragma(`incremental_vacuum(${most})`));
    return Number(this.#writer.pragma('freelist_count', { simple: true })) > 0;
  }

  /** Starts a checksum of all data that can be read up to a revision, which must not be compacted. */
  hashing(revision: number): Hashing {
    return new Hashing(this.#writer, this.view, revision);
  }

  /** Commits, and returns the whole database as bytes. */
  serialize(): Buffer {
    this.commit();
    return serializeState(this.#writer);
  }

  /**
   * Commits if possible, and closes the file. Entries that cannot be committed are applied again from the log
   * at the next start.
   */
  close(): void {
    try {
      this.commit();
    } catch {
      // Ignore the error: the log has these entries.
    }
    this.#writer.close();
  }

  #applyAll(
    entries: readonly Entry[],
    decodeConfiguration: DecodeConfiguration,
  ): Map<LogIndex, CommandResult> {
    const results = new Map<LogIndex, CommandResult>();
    const fresh = entries.filter((entry) => entry.index > this.#applied.index);
    const last = fresh.at(-1);
    if (last === undefined) return results;
    this.#guard(() => {
      this.#begin();
      for (const entry of fresh) {
        const result = this.#applier.apply(entry, decodeConfiguration);
        if (result !== null) results.set(entry.index, result);
      }
    });
    this.#uncommitted.push(...fresh);
    for (const { data } of fresh) this.#uncommittedBytes += data.length;
    this.#applied = { index: last.index, term: last.term };
    return results;
  }

  #applyAgain(decodeConfiguration: DecodeConfiguration): Map<LogIndex, CommandResult> {
    const results = this.#applyAll(this.#again, decodeConfiguration);
    this.#again = [];
    return results;
  }

  #begin(): void {
    if (!this.#writer.inTransaction) this.#writer.exec('BEGIN IMMEDIATE');
  }

  /**
   * Runs `work`. If it fails, everything since the last commit is rolled back, so that no batch is applied
   * partly.
   */
  #guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#takeBack();
      throw asStateError(error, this.#file);
    }
  }

  #takeBack(): void {
    if (this.#writer.inTransaction) this.#writer.exec('ROLLBACK');
    this.#again = [
      ...this.#uncommitted,
      ...this.#again.filter((entry) => !this.#uncommitted.includes(entry)),
    ];
    this.#uncommitted = [];
    this.#uncommittedBytes = 0;
    this.#applier.reload();
    this.#sweeper.reload();
    this.#applied = this.#readApplied();
  }

  #readApplied(): Applied {
    return {
      index: this.view.number('appliedIndex') as LogIndex,
      term: this.view.number('appliedTerm') as Term,
    };
  }
}

/**
 * Opens or creates the state. If `file` is ':memory:' or a Buffer, the state is kept in memory. After a
 * checkpoint the file of the write-ahead log is truncated to `writeAheadBytes`; that much disk space stays
 * reserved for it. Throws `StateError`.
 */
export function openStateMachine(file: string | Buffer, writeAheadBytes?: number): StateMachine {
  const name = typeof file === 'string' ? file : 'the state in memory';
  try {
    const writer = openForWriting(file);
    if (writeAheadBytes !== undefined) writer.pragma(`journal_size_limit = ${writeAheadBytes}`);
    return new StateMachine(writer, name, writeAheadBytes);
  } catch (error) {
    throw asStateError(error, name);
  }
}
