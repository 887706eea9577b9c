/**
 * The keys that have changed last, as the stream of live changes has reported them. An update usually begins
 * with a read of an object that has just changed. This cache saves that read the way to the core's thread.
 */
import { KeptBytes } from './kept-bytes.ts';
import type { KeyValue } from './state-machine/model.ts';
import { NewestVersions } from './state-machine/newest-versions.ts';
import type { RangeResult } from './store.ts';
import type { LiveChanges } from './store-core.ts';

/** Larger values are not kept, because copying them on every node would cost more than it saves. */
const maxValueBytes = 16 * 1024;

export class LastChanges {
  readonly #versions = new NewestVersions();
  readonly #kept = new KeptBytes();
  /** The revision that the cache shows. Null while there is no stream. */
  #through: number | null = null;

  /** Must be called with every message of the stream. */
  hear({ changes, since, through, gap }: LiveChanges): void {
    if (gap || since !== this.#through) this.clear();
    this.#through = through;
    for (const change of changes) {
      if (change.value.length > maxValueBytes) this.#versions.forget(change.key);
      else this.#versions.changed(change.key, change.type === 'put' ? this.#copy(change) : null);
    }
  }

  /** Must be called when the stream ends. */
  clear(): void {
    this.#versions.clear();
    this.#through = null;
  }

  /** Reads a key. Returns null if the cache does not have the key, or is older than the revision `least`. */
  read(key: Uint8Array, least: number): RangeResult | null {
    if (this.#through === null || this.#through < least) return null;
    const newest = this.#versions.find(key);
    if (newest === undefined) return null;
    const items = newest === null ? [] : [newest];
    return { revision: this.#through, items, more: false, count: items.length };
  }

  /** The bytes of a change are views of a message that may be large. */
  #copy({ key, value, createRevision, modifyRevision, version, lease }: KeyValue): KeyValue {
    const kept = this.#kept;
    return { key: kept.keep(key), value: kept.keep(value), createRevision, modifyRevision, version, lease };
  }
}
