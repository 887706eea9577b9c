/** Reads ranges of keys, one page at a time, and counts the keys in them. */
import type Database from 'better-sqlite3';
import { JoinedRows, maxPageBytes, type VersionRow } from './joined-rows.ts';
import { after, type KeyRange, type KeyValue } from './model.ts';
import { firstId, revisionOf } from './tables.ts';
import { matchesSearch, patternsOf, type TextSearch } from './text-search.ts';

export interface Rows {
  readonly items: readonly KeyValue[];
  /** The first key of the next page; null after the last page. */
  readonly next: Uint8Array | null;
}

interface Range {
  readonly key: Uint8Array;
  readonly end: Uint8Array;
}

type CurrentBounds = readonly [key: Uint8Array, end: Uint8Array];
type PastBounds = readonly [...CurrentBounds, before: number];
type OneRow = readonly [
  value: Uint8Array,
  createRevision: number,
  id: number,
  version: number,
  lease: number,
];

// SQLite compiles a statement again for every call if its plan could depend on a parameter's value
// (sqlite.org/c3ref/prepare.html). That takes ten times as long as reading a key. `+?` hides the value.
const currentIf = (
  condition: string,
): string => `SELECT c.key, r.value, c.createRevision, c.id, c.version, c.lease
  FROM current c JOIN revisions r ON r.id = c.id WHERE c.key >= ? AND c.key < ? AND ${condition}
  ORDER BY c.key LIMIT +?`;
const current = currentIf('true');
const currentKeys = `SELECT key, x'' AS value, createRevision, id, version, lease
  FROM current WHERE key >= ? AND key < ? ORDER BY key LIMIT +?`;
// With a single max(), SQLite takes the other columns from the row that has the maximum
// (sqlite.org/lang_select.html, "Bare columns in an aggregate query").
const newestBefore = `SELECT key, value, createRevision, max(id) AS id, version, lease
  FROM revisions WHERE key >= ? AND key < ? AND id < ? GROUP BY key`;
const pastIf = (condition: string): string =>
  `SELECT * FROM (${newestBefore}) WHERE ${condition} ORDER BY key LIMIT +?`;
const past = pastIf('value IS NOT NULL');
const pastKeys = `SELECT key, x'' AS value, createRevision, id, version, lease FROM (${past})`;

export class RangeReader {
  readonly #one;
  readonly #current: PageReader<CurrentBounds>;
  readonly #past: PageReader<PastBounds>;
  readonly #searchCurrent: PageSearcher<[]>;
  readonly #searchPast: PageSearcher<[before: number]>;
  readonly #countCurrent;
  readonly #countPast;

  constructor(connection: Database.Database) {
    this.#one = connection
      .prepare<[Uint8Array], OneRow>(
        `SELECT r.value, c.createRevision, c.id, c.version, c.lease
         FROM current c JOIN revisions r ON r.id = c.id WHERE c.key = +?`,
      )
      .raw();
    this.#current = new PageReader(connection, current, currentKeys);
    this.#past = new PageReader(connection, past, pastKeys);
    this.#searchCurrent = new PageSearcher(connection, 'current', currentIf(matchesSearch));
    this.#searchPast = new PageSearcher(connection, 'revisions', pastIf(matchesSearch));
    this.#countCurrent = connection
      .prepare<unknown[], number>('SELECT count(*) FROM current WHERE key >= ? AND key < ?')
      .pluck();
    this.#countPast = connection
      .prepare<unknown[], number>(`SELECT count(*) FROM (${newestBefore}) WHERE value IS NOT NULL`)
      .pluck();
  }

  /** Returns the newest version of a key, or null if the key does not exist. */
  get(key: Uint8Array): KeyValue | null {
    const row = this.#one.get(key);
    if (row === undefined) return null;
    const [value, createRevision, id, version, lease] = row as OneRow;
    return { key, value, createRevision, modifyRevision: revisionOf(id), version, lease };
  }

  /** Reads the first page of the range. `revision` must not be compacted; null means the newest revision. */
  read(range: KeyRange, revision: number | null, maxItems: number, keysOnly: boolean): Rows {
    const { key, end } = boundsOf(range);
    if (revision === null) return this.#current.read([key, end], maxItems, keysOnly);
    return this.#past.read([key, end, firstId(revision + 1)], maxItems, keysOnly);
  }

  /** Like `read`, but may leave out items that do not match. So even an empty page can have a next one. */
  search(range: KeyRange, revision: number | null, maxItems: number, search: TextSearch): Rows {
    const bounds = boundsOf(range);
    if (revision === null) return this.#searchCurrent.read(bounds, [], maxItems, search);
    return this.#searchPast.read(bounds, [firstId(revision + 1)], maxItems, search);
  }

  /** Counts the keys in the range. `revision` must not be compacted; null means the newest revision. */
  count(range: KeyRange, revision: number | null): number {
    const { key, end } = boundsOf(range);
    if (revision === null) return this.#countCurrent.get(key, end) as number;
    return this.#countPast.get(key, end, firstId(revision + 1)) as number;
  }
}

/** Reads pages of current or of past versions. The last parameter of both queries is the limit. */
class PageReader<Bounds extends readonly unknown[]> {
  readonly #items: JoinedRows<readonly [...Bounds, limit: number]>;
  readonly #keys: JoinedRows<readonly [...Bounds, limit: number]>;

  constructor(connection: Database.Database, items: string, keys: string) {
    this.#items = new JoinedRows(connection, items);
    this.#keys = new JoinedRows(connection, keys);
  }

  /** Each query reads one item more than the page has, because its key is where the next page begins. */
  read(bounds: Bounds, maxItems: number, keysOnly: boolean): Rows {
    if (keysOnly) return pageOf(this.#keys.read(...bounds, maxItems + 1), maxItems);
    return readItems(this.#items, bounds, maxItems);
  }
}

/** One page searches at most about this many rows, so that it does not hold up the thread. */
const searchedRows = 1024;

/** Reads pages of matching items. The query's parameters are range, `More`, patterns and limit. */
class PageSearcher<More extends readonly unknown[]> {
  readonly #stop;
  readonly #items: JoinedRows<readonly [...unknown[], limit: number]>;

  constructor(connection: Database.Database, table: 'current' | 'revisions', items: string) {
    this.#stop = connection
      .prepare<[Uint8Array, Uint8Array], Uint8Array>(
        `SELECT key FROM ${table} WHERE key > ? AND key < ? ORDER BY key LIMIT 1 OFFSET ${searchedRows}`,
      )
      .pluck();
    this.#items = new JoinedRows(connection, items);
  }

  read({ key, end }: Range, more: More, maxItems: number, search: TextSearch): Rows {
    const stop = this.#stop.get(key, end) ?? null;
    const { items, next } = readItems(
      this.#items,
      [key, stop ?? end, ...more, ...patternsOf(search)],
      maxItems,
    );
    return { items, next: next ?? stop };
  }
}

function readItems<Bounds extends readonly unknown[]>(
  rows: JoinedRows<readonly [...Bounds, limit: number]>,
  bounds: Bounds,
  maxItems: number,
): Rows {
  const maxValueBytes = Math.floor(maxPageBytes / Math.max(1, maxItems));
  const small = rows.readIfSmall(maxValueBytes, ...bounds, maxItems + 1);
  if (small.kind === 'rows') return pageOf(small.rows, maxItems);
  const most = Math.min(maxItems, countFitting(small.sizes));
  return pageOf(rows.read(...bounds, most + 1), most);
}

function pageOf(rows: readonly VersionRow[], most: number): Rows {
  const items = rows as readonly KeyValue[];
  return items.length <= most
    ? { items, next: null }
    : { items: items.slice(0, most), next: items[most]!.key };
}

/** How many of these values fit into a page. The first one always does. */
function countFitting(sizes: readonly number[]): number {
  let bytes = 0;
  const tooMany = sizes.findIndex((size) => {
    bytes += size;
    return bytes > maxPageBytes;
  });
  return tooMany === -1 ? sizes.length : Math.max(1, tooMany);
}

function boundsOf({ key, end }: KeyRange): Range {
  return { key, end: end ?? after(key) };
}
