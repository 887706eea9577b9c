/**
 * Reads many rows as a single row. Passing a thousand rows from SQLite to JavaScript one by one takes ten
 * times as long as reading them. SQLite therefore joins them: all keys and values in one blob, and each
 * column of numbers as a JSON list.
 */
import type Database from 'better-sqlite3';
import type { KeyValue } from './model.ts';
import { revisionOf } from './tables.ts';

type Lists = readonly [string, string, string, string, string, string];
type JoinedRow = readonly [bytes: Uint8Array | null, ...lists: Lists];

/** A version of a key. `value` is null if this version is the deletion of the key. */
export type VersionRow = Omit<KeyValue, 'value'> & { readonly value: Uint8Array | null };

/**
 * Limit on the total size of the values that callers read in one step. A single row or revision may be
 * larger.
 */
export const maxPageBytes = 512 * 1024;

type SmallRows =
  | { readonly kind: 'rows'; readonly rows: VersionRow[] }
  | { readonly kind: 'tooLarge'; readonly sizes: readonly number[] };

/** Reads the rows of a query that has the columns key, value, createRevision, id, version, lease. */
export class JoinedRows<Parameters extends readonly unknown[]> {
  readonly #rows;
  readonly #smallRows;

  /**
   * The query is used as a subquery. If it has an ORDER BY, it also needs a LIMIT. Otherwise SQLite may
   * ignore the order.
   */
  constructor(connection: Database.Database, query: string) {
    const join = (value: string) =>
      connection
        .prepare<unknown[], JoinedRow>(
          `SELECT CAST(group_concat(key || coalesce(${value}, ''), '') AS BLOB),
             json_group_array(length(key)), json_group_array(length(value)), json_group_array(createRevision),
             json_group_array(id), json_group_array(version), json_group_array(lease)
           FROM (${query})`,
        )
        .raw();
    this.#rows = join('value');
    this.#smallRows = join('CASE WHEN length(value) <= ? THEN value END');
  }

  /** Returns the rows in order. Their keys and values are views of one buffer. */
  read(...parameters: Parameters): VersionRow[] {
    return split(this.#rows.get(...parameters) as JoinedRow);
  }

  /**
   * Like `read`, if no value has more than `maxValueBytes`. Otherwise returns only the sizes of the values.
   * For small values, this is faster than a separate query for the sizes.
   */
  readIfSmall(maxValueBytes: number, ...parameters: Parameters): SmallRows {
    const row = this.#smallRows.get(maxValueBytes, ...parameters) as JoinedRow;
    const sizes = (JSON.parse(row[2]) as (number | null)[]).map((size) => size ?? 0);
    return sizes.every((size) => size <= maxValueBytes)
      ? { kind: 'rows', rows: split(row) }
      : { kind: 'tooLarge', sizes };
  }
}

function split([bytes, ...lists]: JoinedRow): VersionRow[] {
  if (bytes === null) return [];
  const [keyBytes, valueBytes, createRevisions, ids, versions, leases] = parseLists(lists);
  let at = 0;
  const take = (length: number): Uint8Array => {
    at += length;
    return bytes.subarray(at - length, at);
  };
  return keyBytes.map((length, index) => {
    const valueLength = valueBytes[index]!;
    return {
      key: take(length),
      value: valueLength === null ? null : take(valueLength),
      createRevision: createRevisions[index]!,
      modifyRevision: revisionOf(ids[index]!),
      version: versions[index]!,
      lease: leases[index]!,
    };
  });
}

function parseLists(lists: Lists) {
  return lists.map((list) => JSON.parse(list) as unknown) as [
    number[],
    (number | null)[],
    ...[number[], number[], number[], number[]],
  ];
}
