/**
 * Turns the state of an old cluster into the initial state of a new cluster. This is needed after a restore
 * from a backup, or when the last surviving node continues alone. The old cluster's own records are deleted.
 * The leases and keys of users stay, except keys whose values start with `worthless`.
 */
import type { Configuration } from '../../raft/types.ts';
import { prefixEnd } from './model.ts';
import { StateView } from './reading.ts';
import { asStateError, firstId, openForReading, openForWriting, type Writer } from './tables.ts';

/**
 * The newest revision is increased by this much. Clients may have seen revisions that this state does not
 * have, and must not confuse them with new revisions. All earlier history is compacted, so that watches start
 * again.
 */
export const revisionLeap = 1_000_000_000;

export interface KeyChange {
  readonly key: Uint8Array;
  /** Null deletes the key. */
  readonly value: Uint8Array | null;
}

export interface Renewal {
  /** Keys with this prefix are the old cluster's own records. */
  readonly ownPrefix: Uint8Array;
  /**
   * Returns the new cluster's own records, and changes of other keys. They all get the same revision, so
   * there must be fewer than `maxChangesInARevision`. The function may read the old records.
   */
  readonly records: (old: StateView) => readonly KeyChange[];
  readonly configuration: Configuration;
  /**
   * Keys of users whose values start with these bytes are deleted too, because the new cluster could not read
   * them. If null, all keys of users stay.
   */
  readonly worthless: Uint8Array | null;
}

/**
 * Rewrites a state file, which must not be open anywhere. Returns its newest revision. Throws `StateError`.
 */
export function renewState(file: string, renewal: Renewal): number {
  const { ownPrefix, records, configuration, worthless } = renewal;
  const writer = openForWriting(file);
  try {
    return writer
      .transaction(() => {
        const view = new StateView(writer);
        const written = records(view);
        const range = [ownPrefix, prefixEnd(ownPrefix)];
        writer.prepare('DELETE FROM revisions WHERE key >= ? AND key < ?').run(...range);
        writer.prepare('DELETE FROM current WHERE key >= ? AND key < ?').run(...range);
        // Detach the keys from their leases. Otherwise the end of an old lease would delete a new key of the
        // same name.
        writer.prepare('DELETE FROM leaseKeys WHERE key >= ? AND key < ?').run(...range);
        if (worthless !== null)
          forget(writer, writer.prepare(keysOfValues).pluck().all(worthless.length, worthless));
        forget(
          writer,
          written.map(({ key }) => key),
        );
        writer.exec('DELETE FROM sessions; DELETE FROM answered; DELETE FROM alarms;');
        const revision = view.number('revision') + revisionLeap;
        const addRevision = writer.prepare(
          'INSERT INTO revisions (id, key, value, createRevision, version, lease) VALUES (?, ?, ?, ?, 1, 0)',
        );
        const addCurrent = writer.prepare(
          'INSERT INTO current (key, id, createRevision, version, lease) VALUES (?, ?, ?, 1, 0)',
        );
        for (const [place, { key, value }] of written.filter((one) => one.value !== null).entries()) {
          const id = firstId(revision) + place;
          addRevision.run(id, key, value, revision);
          addCurrent.run(key, id, revision);
        }
        const setMeta = writer.prepare('INSERT OR REPLACE INTO meta (name, value) VALUES (?, ?)');
        setMeta.run('revision', revision);
        setMeta.run('compactedRevision', revision);
        setMeta.run('configuration', JSON.stringify(configuration));
        return revision;
      })
      .immediate();
  } catch (error) {
    throw asStateError(error, file);
  } finally {
    writer.close();
  }
}

/** The number of keys whose values start with these bytes. */
export function countValues(file: string, beginning: Uint8Array): number {
  const reader = openForReading(file);
  try {
    const count = reader.prepare(`SELECT count(*) AS number FROM (${keysOfValues})`);
    return (count.get(beginning.length, beginning) as { number: number }).number;
  } catch (error) {
    throw asStateError(error, file);
  } finally {
    reader.close();
  }
}

const keysOfValues =
  'SELECT current.key FROM current JOIN revisions ON revisions.id = current.id WHERE substr(revisions.value, 1, ?) = ?';

function forget(writer: Writer, keys: readonly unknown[]): void {
  const statements = ['revisions', 'current', 'leaseKeys'].map((table) =>
    writer.prepare(`DELETE FROM ${table} WHERE key = ?`),
  );
  for (const key of keys) for (const statement of statements) statement.run(key);
}
