/**
 * Writes versions of keys. The changes of one command share one revision, and each change has a position in
 * that revision. The only exception is revoking a lease that has very many keys: the deletions are then
 * spread over several revisions.
 */
import { changeOf, type KeyValue, noBytes, type PutOperation } from './model.ts';
import type { StateView } from './reading.ts';
import { firstId, maxChangesInARevision, revisionOf, type Writer } from './tables.ts';

type Present = Pick<KeyValue, 'createRevision' | 'version' | 'lease'>;

export class Versions {
  readonly #view: StateView;
  readonly #find;
  readonly #insert;
  readonly #setCurrent;
  readonly #deleteCurrent;
  readonly #attach;
  readonly #detach;
  /** The newest revision of the store. */
  #revision: number;
  /** Number of changes so far in the next revision. */
  #changes = 0;

  constructor(writer: Writer, view: StateView) {
    this.#view = view;
    this.#revision = view.number('revision');
    this.#find = writer.prepare<[Uint8Array], Present>(
      'SELECT createRevision, version, lease FROM current WHERE key = ?',
    );
    this.#insert = writer.prepare(
      'INSERT INTO revisions (id, key, value, createRevision, version, lease) VALUES (?, ?, ?, ?, ?, ?)',
    );
    this.#setCurrent = writer.prepare(
      'INSERT OR REPLACE INTO current (key, id, createRevision, version, lease) VALUES (?, ?, ?, ?, ?)',
    );
    this.#deleteCurrent = writer.prepare('DELETE FROM current WHERE key = ?');
    this.#attach = writer.prepare('INSERT OR IGNORE INTO leaseKeys (lease, key) VALUES (?, ?)');
    this.#detach = writer.prepare('DELETE FROM leaseKeys WHERE lease = ? AND key = ?');
  }

  get revision(): number {
    return this.#revision;
  }

  /** Completes a command. If it has changed anything, its changes become a new revision. */
  finish(): void {
    if (this.#changes > 0) this.#revision += 1;
    this.#changes = 0;
    this.#view.newest = this.#revision;
  }

  /** Reloads the newest revision after the database was rolled back. */
  reload(): void {
    this.#view.newest = null;
    this.#view.ownKeys.clear();
    this.#view.versions.clear();
    this.#view.recent.clear();
    this.#revision = this.#view.number('revision');
    this.#changes = 0;
  }

  /** Writes a key. Returns its previous version if that was requested. */
  put(operation: PutOperation): KeyValue | null {
    const { key, keepValue, keepLease } = operation;
    const present = this.#present(key);
    const previous = (operation.previous || keepValue) && present ? this.#view.get(key) : null;
    const value = keepValue ? previous!.value : operation.value;
    const lease = keepLease ? present!.lease : (operation.lease ?? 0);
    const id = this.#nextId();
    const createRevision = present?.createRevision ?? revisionOf(id);
    const version = (present?.version ?? 0) + 1;
    this.#insert.run(id, key, value, createRevision, version, lease);
    this.#setCurrent.run(key, id, createRevision, version, lease);
    const written = { key, value, createRevision, modifyRevision: revisionOf(id), version, lease };
    this.#view.recent.add(changeOf('put', written, undefined));
    this.#view.versions.changed(key, written);
    this.#view.ownKeys.forget(key);
    const before = present?.lease ?? 0;
    if (before !== lease && before !== 0) this.#detach.run(before, key);
    if (before !== lease && lease !== 0) this.#attach.run(lease, key);
    return operation.previous ? previous : null;
  }

  /** Deletes a key, if it exists. */
  remove(key: Uint8Array): void {
    const present = this.#present(key);
    if (present === null) return;
    const id = this.#nextId();
    this.#insert.run(id, key, null, 0, 0, 0);
    this.#view.recent.add({
      type: 'delete',
      key,
      value: noBytes,
      createRevision: 0,
      modifyRevision: revisionOf(id),
      version: 0,
      lease: 0,
    });
    this.#deleteCurrent.run(key);
    this.#view.versions.changed(key, null);
    this.#view.ownKeys.forget(key);
    if (present.lease !== 0) this.#detach.run(present.lease, key);
    // Only the revocation of a lease can delete this many keys in one step. These deletions then get several
    // revisions.
    if (this.#changes === maxChangesInARevision) this.finish();
  }

  #present(key: Uint8Array): Present | null {
    const known = this.#view.versions.find(key);
    return known === undefined ? (this.#find.get(key) ?? null) : known;
  }

  #nextId(): number {
    const id = firstId(this.#revision + 1) + this.#changes;
    this.#changes += 1;
    return id;
  }
}
