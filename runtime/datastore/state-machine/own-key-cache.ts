/**
 * Caches the newest versions of the cluster's own keys, such as the list of members. The leader's periodic
 * tasks read them several times a second, but they rarely change.
 */
import { type KeyValue, textOfKey } from './model.ts';

/**
 * Maximum size of `#keys` and of `#ranges`. A full map is cleared before the next read is added. The leader's
 * periodic tasks make about thirty different reads.
 */
const maxReads = 200;
/**
 * A list with more items than this is not cached, for example the enrolment vouchers of a large batch of
 * machines.
 */
const maxItems = 100;

export class OwnKeyCache {
  readonly #keys = new Map<string, KeyValue | null>();
  readonly #ranges = new Map<string, readonly KeyValue[]>();
  /** Increases whenever one of the cluster's own keys may have changed. */
  changes = 0;

  get(key: Uint8Array, read: () => KeyValue | null): KeyValue | null {
    const name = textOfKey(key);
    const known = this.#keys.get(name);
    if (known !== undefined) return known;
    const found = read();
    if (this.#keys.size >= maxReads) this.#keys.clear();
    this.#keys.set(name, found);
    return found;
  }

  items(from: Uint8Array, end: Uint8Array, read: () => KeyValue[]): KeyValue[] {
    const name = `${from.length} ${textOfKey(from)}${textOfKey(end)}`;
    const known = this.#ranges.get(name);
    if (known !== undefined) return [...known];
    const found = read();
    if (this.#ranges.size >= maxReads) this.#ranges.clear();
    if (found.length <= maxItems) this.#ranges.set(name, [...found]);
    return found;
  }

  /**
   * Removes what is cached about this key. Call this before or after each change of the key, in the same turn
   * of the event loop.
   */
  forget(key: Uint8Array): void {
    if (isOwnKey(key)) this.clear();
  }

  clear(): void {
    this.changes += 1;
    this.#keys.clear();
    this.#ranges.clear();
  }
}

/**
 * Whether the key belongs to the cluster itself. Such keys begin with a zero byte, and clients cannot read or
 * write them.
 */
export function isOwnKey(key: Uint8Array): boolean {
  return key.length > 0 && key[0] === 0;
}
