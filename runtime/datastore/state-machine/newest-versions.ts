/**
 * Caches the newest versions of the keys that were last read or written. An update of an object needs its
 * version four times: to read it, to compare its revision, to replace it, and to show it to watches.
 */
import { type KeyValue, textOfKey } from './model.ts';

/** When this much has been added, the cache is cleared. So it keeps only the newest log entries in memory. */
const [maxAdded, maxAddedBytes] = [1_024, 1024 * 1024];

interface Versions {
  /** Null if the key does not exist. */
  readonly newest: KeyValue | null;
  /** The version that `newest` has replaced. Undefined if it is not known. */
  readonly before?: KeyValue | null | undefined;
}

export class NewestVersions {
  readonly #keys = new Map<string, Versions>();
  #added = 0;
  #addedBytes = 0;

  /** The newest version; null if the key does not exist; undefined if the cache does not know. */
  find(key: Uint8Array): KeyValue | null | undefined {
    return this.#keys.get(textOfKey(key))?.newest;
  }

  get(key: Uint8Array, read: (key: Uint8Array) => KeyValue | null): KeyValue | null {
    const name = textOfKey(key);
    const known = this.#keys.get(name);
    if (known !== undefined) return known.newest;
    // Copy the key, because it can be a view of a large message.
    const newest = read(new Uint8Array(key));
    this.#add(name, { newest });
    return newest;
  }

  /** The version that the put of this revision has replaced. Undefined if the cache does not know it. */
  before(key: Uint8Array, revision: number): KeyValue | undefined {
    const { newest, before } = this.#keys.get(textOfKey(key)) ?? {};
    const isKnown = newest?.modifyRevision === revision && before && before.modifyRevision < revision;
    return isKnown ? before : undefined;
  }

  /** Must be called with every change of a key. `newest` is null for a deletion. */
  changed(key: Uint8Array, newest: KeyValue | null): void {
    const name = textOfKey(key);
    this.#add(name, { newest, before: this.#keys.get(name)?.newest });
  }

  forget(key: Uint8Array): void {
    this.#keys.delete(textOfKey(key));
  }

  /** Must be called after the database was rolled back. */
  clear(): void {
    this.#keys.clear();
    this.#added = 0;
    this.#addedBytes = 0;
  }

  #add(name: string, versions: Versions): void {
    const bytes = name.length + (versions.newest?.value.length ?? 0);
    if (this.#added >= maxAdded || this.#addedBytes + bytes > maxAddedBytes) this.clear();
    if (bytes > maxAddedBytes) return;
    this.#keys.set(name, versions);
    this.#added += 1;
    this.#addedBytes += bytes;
  }
}
