/**
 * Calculates a checksum over all data that can be read up to a revision. It is the same on every replica, no
 * matter how much compacted history the replica has removed. `Hashing` works in steps, so that a large store
 * does not block other work.
 */
import { crc32 } from 'node:zlib';
import type { StateView } from './reading.ts';
import { firstId, type Reader, revisionOf } from './tables.ts';

interface Row {
  readonly id: number;
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: number;
}

export class Hashing {
  readonly revision: number;
  readonly compactedRevision: number;
  readonly #rows;
  readonly #end: number;
  #at = -1;
  #hash = 0;

  constructor(connection: Reader, view: StateView, revision: number) {
    this.revision = revision;
    this.compactedRevision = view.number('compactedRevision');
    this.#end = firstId(revision + 1);
    // From compacted history, include only the newest version of each key, and only if it is not a deletion.
    this.#rows = connection.prepare<[number, number, number, number, number], Row>(
      `SELECT * FROM revisions r WHERE id > ? AND id < ? AND (id >= ? OR (value IS NOT NULL AND NOT EXISTS (
         SELECT 1 FROM revisions n WHERE n.key = r.key AND n.id > r.id AND n.id < ?))) ORDER BY id LIMIT ?`,
    );
  }

  /** Processes up to `most` more rows. Returns the checksum after the last row, else null. */
  step(most: number): number | null {
    const compactedEnd = firstId(this.compactedRevision + 1);
    const rows = this.#rows.all(this.#at, this.#end, compactedEnd, compactedEnd, most);
    for (const row of rows) this.#take(row);
    return rows.length < most ? this.#hash : null;
  }

  #take({ id, key, value, createRevision, version, lease }: Row): void {
    this.#at = id;
    const facts = `${id} ${revisionOf(id)} ${createRevision} ${version} ${lease} ${key.length} ${value?.length ?? -1} `;
    this.#hash = crc32(facts, this.#hash);
    this.#hash = crc32(key, this.#hash);
    if (value !== null) this.#hash = crc32(value, this.#hash);
  }
}
