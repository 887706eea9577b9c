/**
 * The log in memory. The base is the position up to which the log was compacted; this class holds all later
 * entries. Several indexes track how far the entries are committed, handed out, applied, written and durable.
 * The newest configuration in the log is in force: it applies as soon as it is appended, and is withdrawn if
 * its entry is truncated (section 4.1).
 */
import { decodeConfiguration } from './configuration.ts';
import { invariant } from './invariant.ts';
import type { Configuration, Entry, LogIndex, SnapshotMeta, Term } from './types.ts';
import { lowerIndex, toIndex } from './units.ts';

/** Approximate size of an entry in messages and in memory, without its data. */
const ENTRY_OVERHEAD_BYTES = 32;

interface ConfigurationAt {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

export function entryBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

export class RaftLog {
  #base: SnapshotMeta;
  #entries: Entry[] = [];
  /** The configurations in the log, oldest first. The first one was in force at the base. */
  #configurations: ConfigurationAt[];
  #bytes = 0;
  /** The commit index: entries up to here are stored on a majority, and are never replaced. */
  commit: LogIndex;
  /** Entries up to here were given to the driver to apply. */
  handedOut: LogIndex;
  /**
   * The driver has applied entries up to here. After a restart, this index may be beyond the end of the log.
   */
  applied: LogIndex;
  /** Entries up to here are on this node's disk. */
  durable: LogIndex;
  /** Entries up to here were given to the driver to write. */
  #written: LogIndex;

  constructor(base: SnapshotMeta, entries: readonly Entry[]) {
    this.#base = base;
    this.#configurations = [{ index: base.index, configuration: base.configuration }];
    this.commit = base.index;
    this.handedOut = base.index;
    this.applied = base.index;
    this.append(entries);
    this.durable = this.lastIndex;
    this.#written = this.lastIndex;
  }

  get base(): SnapshotMeta {
    return this.#base;
  }

  get firstIndex(): LogIndex {
    return toIndex(this.#base.index + 1);
  }

  get lastIndex(): LogIndex {
    return toIndex(this.#base.index + this.#entries.length);
  }

  get lastTerm(): Term {
    return this.#entries.at(-1)?.term ?? this.#base.term;
  }

  /** Size of the entries in memory. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The newest configuration in the log, committed or not. */
  get configuration(): Configuration {
    return this.#newestConfiguration().configuration;
  }

  get configurationIndex(): LogIndex {
    return this.#newestConfiguration().index;
  }

  /** The term of the entry at an index; null if the index is before the base or after the last entry. */
  termAt(index: LogIndex): Term | null {
    if (index === this.#base.index) return this.#base.term;
    return this.#entries[index - this.#base.index - 1]?.term ?? null;
  }

  /** Whether a candidate's log is at least as up to date as this one (section 3.6.1). */
  isUpToDate(lastIndex: LogIndex, lastTerm: Term): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /**
   * Finds where this log may still agree with a log that has `term` at `index`. Searches backwards from
   * `index`, and returns the index of the first entry whose term is at most `term`. Returns the base if there
   * is no such entry. Later entries cannot agree, because terms never decrease in a log.
   */
  lastWithTermAtMost(index: LogIndex, term: Term): LogIndex {
    let candidate = Math.min(index, this.lastIndex);
    while (candidate > this.#base.index && this.termAt(toIndex(candidate))! > term) candidate--;
    return toIndex(candidate);
  }

  /** Returns the entries in this range, up to the limits. The first entry may be larger than `maxBytes`. */
  slice(from: LogIndex, through: LogIndex, maxBytes: number, maxEntries = Number.POSITIVE_INFINITY): Entry[] {
    const chosen: Entry[] = [];
    let bytes = 0;
    for (let index = from; index <= through && chosen.length < maxEntries; index++) {
      const entry = this.#entries[index - this.#base.index - 1];
      if (entry === undefined) break;
      bytes += entryBytes(entry);
      if (chosen.length > 0 && bytes > maxBytes) break;
      chosen.push(entry);
    }
    return chosen;
  }

  /** Appends entries; the first one must follow the last one in the log. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      invariant(entry.index === this.lastIndex + 1, `entry ${entry.index} does not follow ${this.lastIndex}`);
      this.#entries.push(entry);
      this.#bytes += entryBytes(entry);
      if (entry.kind !== 'configuration') continue;
      const configuration = decodeConfiguration(entry.data);
      invariant(configuration !== null, `entry ${entry.index} is not a valid configuration`);
      this.#configurations.push({ index: entry.index, configuration });
    }
  }

  /** Removes all entries from an index on. They no longer count as written or durable. */
  truncateFrom(index: LogIndex): void {
    invariant(
      index > this.commit,
      `truncation at ${index} would remove entries that are committed (up to ${this.commit})`,
    );
    for (const gone of this.#entries.splice(index - this.#base.index - 1)) this.#bytes -= entryBytes(gone);
    this.#configurations = this.#configurations.filter((at) => at.index < index);
    this.#written = lowerIndex(this.#written, toIndex(index - 1));
    this.durable = lowerIndex(this.durable, toIndex(index - 1));
  }

  /** Returns the entries that the driver has not received yet, and marks them as written. */
  takeUnwritten(): Entry[] {
    const entries = this.slice(toIndex(this.#written + 1), this.lastIndex, Number.POSITIVE_INFINITY);
    this.#written = this.lastIndex;
    return entries;
  }

  get hasUnwritten(): boolean {
    return this.#written < this.lastIndex;
  }

  /** The index, term and configuration of a snapshot taken at an index that is still in the log. */
  metaAt(index: LogIndex): SnapshotMeta | null {
    const term = this.termAt(index);
    const at = this.#configurations.findLast((each) => each.index <= index);
    return term === null || at === undefined ? null : { index, term, configuration: at.configuration };
  }

  /**
   * The lowest index to which the log must be compacted so that the remaining entries have at most this size.
   */
  lowestBaseFor(bytes: number): LogIndex {
    let kept = 0;
    let offset = this.#entries.length;
    while (offset > 0 && kept + entryBytes(this.#entries[offset - 1]!) <= bytes) {
      kept += entryBytes(this.#entries[offset - 1]!);
      offset--;
    }
    return toIndex(this.#base.index + offset);
  }

  /** Removes the entries up to the new base. */
  compactTo(base: SnapshotMeta): void {
    for (const gone of this.#entries.splice(0, base.index - this.#base.index))
      this.#bytes -= entryBytes(gone);
    const later = this.#configurations.filter((at) => at.index > base.index);
    this.#configurations = [{ index: base.index, configuration: base.configuration }, ...later];
    this.#base = base;
  }

  /** Replaces the whole log with a snapshot. */
  restore(base: SnapshotMeta): void {
    // The entries on disk after the commit index may conflict with the snapshot, so they do not count as
    // durable.
    this.durable = lowerIndex(this.durable, this.commit);
    this.#base = base;
    this.#entries = [];
    this.#bytes = 0;
    this.#configurations = [{ index: base.index, configuration: base.configuration }];
    this.commit = base.index;
    this.handedOut = base.index;
    this.applied = base.index;
    this.#written = base.index;
  }

  #newestConfiguration(): ConfigurationAt {
    const newest = this.#configurations.at(-1);
    invariant(newest !== undefined, 'the log has no configuration left');
    return newest;
  }
}
