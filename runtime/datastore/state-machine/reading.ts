/**
 * Reads the state with prepared statements over one connection: ranges in pages, changes, leases, and
 * counters.
 */

import type Database from 'better-sqlite3';
import type { AlarmKind } from './commands.ts';
import { JoinedRows, maxPageBytes, type VersionRow } from './joined-rows.ts';
import { after, type Change, changeOf, type KeyRange, type KeyValue, noBytes } from './model.ts';
import { NewestVersions } from './newest-versions.ts';
import { isOwnKey, OwnKeyCache } from './own-key-cache.ts';
import { RangeReader } from './range-reading.ts';
import { RecentChanges } from './recent-changes.ts';
import { firstId, revisionOf } from './tables.ts';
import type { TextSearch } from './text-search.ts';

/** A part of a range at one revision. It is small, so that reading it does not block other work. */
export type Page =
  | {
      readonly kind: 'page';
      /** The store's newest revision. */
      readonly revision: number;
      /** The revision that was read. Request the next page at the same revision. */
      readonly readAt: number;
      readonly items: readonly KeyValue[];
      /** The first key of the next page; null after the last page. */
      readonly next: Uint8Array | null;
    }
  | { readonly kind: 'compacted'; readonly oldest: number }
  | { readonly kind: 'future'; readonly revision: number };

export interface PageQuery extends KeyRange {
  /** 0 means the newest. */
  readonly revision: number;
  readonly maxItems: number;
  readonly keysOnly: boolean;
}

export type ChangesPage =
  | {
      readonly kind: 'changes';
      readonly changes: readonly Change[];
      /** `changes` is complete up to this revision. */
      readonly through: number;
    }
  | { readonly kind: 'compacted'; readonly oldest: number };

export interface StoredLease {
  readonly id: number;
  readonly seconds: number;
  /** The log index at which the lease was granted. */
  readonly granted: number;
}

type Fact = 'revision' | 'compactedRevision' | 'sweptRevision' | 'appliedIndex' | 'appliedTerm';

interface ItemsOptions {
  readonly revision?: number;
  readonly keysOnly?: boolean;
  readonly most?: number | undefined;
}

/** The default: all items at the newest revision. */
const newestItems: ItemsOptions = {};

type Row = readonly [
  value: Uint8Array | null,
  createRevision: number,
  id: number,
  version: number,
  lease: number,
];

export class StateView {
  /**
   * The newest revision. `Versions` updates this field after each command, because the revision is written to
   * the database only at a commit. If the field is null, `number` reads the revision from the database.
   */
  newest: number | null = null;
  /**
   * Caches the cluster's own keys while `newest` is set. `Versions` clears this cache when one of these keys
   * changes.
   */
  readonly ownKeys = new OwnKeyCache();
  /** Caches other keys while `newest` is set. `Versions` reports each change to this cache. */
  readonly versions = new NewestVersions();
  /** The newest changes, in memory. The class `Versions` adds each new change. */
  readonly recent = new RecentChanges();
  readonly #connection: Database.Database;
  readonly #meta;
  readonly #ranges: RangeReader;
  readonly #changes: JoinedRows<readonly [from: number, before: number]>;
  readonly #changedBytes;
  readonly #before;
  readonly #lease;
  readonly #leases;
  readonly #leaseKeys;
  readonly #alarms;

  constructor(connection: Database.Database) {
    this.#connection = connection;
    this.#meta = connection.prepare<[string], unknown>('SELECT value FROM meta WHERE name = ?').pluck();
    this.#ranges = new RangeReader(connection);
    this.#changes = new JoinedRows(
      connection,
      `SELECT key, value, createRevision, id, version, lease FROM revisions
       WHERE id >= ? AND id < ? ORDER BY id LIMIT -1`,
    );
    // SQLite knows a length without reading the value, but not through a subquery that has a LIMIT.
    this.#changedBytes = connection
      .prepare<[number, number], number>(
        'SELECT total(length(value)) FROM revisions WHERE id >= ? AND id < ?',
      )
      .pluck();
    // `range-reading.ts` explains `+?`.
    this.#before = connection
      .prepare<[Uint8Array, number], Row>(
        `SELECT value, createRevision, id, version, lease FROM revisions
       WHERE key = +? AND id < +? ORDER BY id DESC LIMIT 1`,
      )
      .raw();
    this.#lease = connection.prepare<[number], StoredLease>('SELECT * FROM leases WHERE id = ?');
    this.#leases = connection.prepare<[], StoredLease>('SELECT * FROM leases ORDER BY id');
    this.#leaseKeys = connection.prepare<[number], { key: Uint8Array }>(
      'SELECT key FROM leaseKeys WHERE lease = ? ORDER BY key',
    );
    this.#alarms = connection.prepare<[], { alarm: AlarmKind; member: string }>(
      'SELECT alarm, member FROM alarms ORDER BY alarm, member',
    );
  }

  number(fact: Fact): number {
    if (fact === 'revision' && this.newest !== null) return this.newest;
    return Number(this.#meta.get(fact) ?? 0);
  }

  text(name: 'configuration'): string | null {
    const value = this.#meta.get(name);
    return typeof value === 'string' ? value : null;
  }

  get(key: Uint8Array): KeyValue | null {
    if (this.newest === null) return this.#ranges.get(key);
    if (isOwnKey(key)) return this.ownKeys.get(key, () => this.#ranges.get(new Uint8Array(key)));
    return this.versions.get(key, (copy) => this.#ranges.get(copy));
  }

  /** @param search with it, the page may lack items that do not match */
  page({ key, end, revision, maxItems, keysOnly }: PageQuery, search: TextSearch | null = null): Page {
    const newest = this.number('revision');
    if (revision > newest) return { kind: 'future', revision: newest };
    if (revision > 0) {
      const oldest = this.number('compactedRevision');
      if (revision < oldest) return { kind: 'compacted', oldest };
    }
    const isNewest = revision === 0 || revision === newest;
    const readAt = isNewest ? newest : revision;
    if (end === undefined && isNewest && maxItems > 0 && !keysOnly) {
      const item = this.get(key);
      return { kind: 'page', revision: newest, readAt, items: item === null ? [] : [item], next: null };
    }
    const past = isNewest ? null : revision;
    const { items, next } =
      search === null
        ? this.#ranges.read({ key, end }, past, maxItems, keysOnly)
        : this.#ranges.search({ key, end }, past, maxItems, search);
    return { kind: 'page', revision: newest, readAt, items, next };
  }

  /**
   * The first `options.most` items of a range (default: all), at a revision that is known to be available.
   */
  items(range: KeyRange, options = newestItems): KeyValue[] {
    const end = range.end ?? after(range.key);
    const isCached = this.newest !== null && options === newestItems && isOwnKey(range.key) && isOwnKey(end);
    if (!isCached) return this.#readItems(range.key, end, options);
    return this.ownKeys.items(range.key, end, () => this.#readItems(range.key, end, options));
  }

  #readItems(from: Uint8Array, end: Uint8Array, options: ItemsOptions): KeyValue[] {
    const { revision = 0, keysOnly = false, most = Number.MAX_SAFE_INTEGER } = options;
    const items: KeyValue[] = [];
    let key: Uint8Array | null = from;
    while (key !== null && items.length < most) {
      const maxItems = Math.min(1000, most - items.length);
      const page = this.page({ key, end, revision, maxItems, keysOnly });
      if (page.kind !== 'page') throw new Error(`revision ${revision} is ${page.kind}`);
      items.push(...page.items);
      key = page.next;
    }
    return items;
  }

  /** The number of keys in the range, at a revision that `page` can read. 0 means the newest. */
  count(range: KeyRange, revision: number): number {
    const isNewest = revision === 0 || revision === this.number('revision');
    return this.#ranges.count(range, isNewest ? null : revision);
  }

  /**
   * The changes from revision `from` on. A page has whole revisions: at most `maxRevisions`, and fewer if
   * the page would become too large.
   * @param range only the changes of these keys are returned. Default: all keys
   */
  changes(from: number, maxRevisions: number, previous: boolean, range?: KeyRange): ChangesPage {
    const oldest = this.number('compactedRevision');
    // The changes of the compacted revision itself are still available.
    if (from < oldest) return { kind: 'compacted', oldest };
    const last = Math.min(this.number('revision'), from + maxRevisions - 1);
    const recent = this.recent.between(from, last);
    const { changes: all, through } =
      recent === null ? this.#readChanges(from, last) : { changes: recent, through: last };
    const changes = range === undefined ? all : changesIn(range, all);
    if (!previous) return { kind: 'changes', changes, through };
    const complete = changes.map((change) =>
      changeOf(change.type, change, this.#versionBefore(change, oldest)),
    );
    return { kind: 'changes', changes: complete, through };
  }

  #readChanges(
    from: number,
    last: number,
  ): { readonly changes: readonly Change[]; readonly through: number } {
    let through = last;
    while (through > from && this.#changedBytes.get(firstId(from), firstId(through + 1))! > maxPageBytes)
      through = from + Math.floor((through - from) / 2);
    return { changes: this.#changes.read(firstId(from), firstId(through + 1)).map(toChange), through };
  }

  /** The version of a key before one of its changes. Null if there was none, or if it is compacted. */
  #versionBefore({ key, modifyRevision, version }: Change, compactedRevision: number): KeyValue | null {
    // Never return versions from before the oldest available revision. One node may have removed them while
    // another node still has them.
    if (version === 1 || modifyRevision <= compactedRevision) return null;
    const known = this.versions.before(key, modifyRevision);
    if (known !== undefined) return known;
    const row = this.#before.get(key, firstId(modifyRevision));
    if (row === undefined) return null;
    const [value, createRevision, id, earlier, lease] = row;
    if (value === null) return null;
    return { key, value, createRevision, modifyRevision: revisionOf(id), version: earlier, lease };
  }

  lease(id: number): StoredLease | null {
    return this.#lease.get(id) ?? null;
  }

  leases(): readonly StoredLease[] {
    return this.#leases.all();
  }

  leaseKeys(id: number): readonly Uint8Array[] {
    return this.#leaseKeys.all(id).map(({ key }) => key);
  }

  alarms(): readonly { readonly alarm: AlarmKind; readonly member: string }[] {
    return this.#alarms.all();
  }

  /** The size of the database in bytes, and how much of it is in use. */
  size(): { readonly bytes: number; readonly inUse: number } {
    const pragma = (name: string): number => Number(this.#connection.pragma(name, { simple: true }));
    const pageBytes = pragma('page_size');
    const pages = pragma('page_count');
    return { bytes: pages * pageBytes, inUse: (pages - pragma('freelist_count')) * pageBytes };
  }
}

function changesIn({ key: first, end = after(first) }: KeyRange, changes: readonly Change[]): Change[] {
  return changes.filter(({ key }) => Buffer.compare(key, first) >= 0 && Buffer.compare(key, end) < 0);
}

function toChange(row: VersionRow): Change {
  return { ...row, value: row.value ?? noBytes, type: row.value === null ? 'delete' : 'put' };
}
