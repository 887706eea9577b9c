/**
 * An allocator for long-lived byte arrays that are released oldest first, such as log entries. Node's own
 * pool would mix them with short-lived arrays, so that one small entry could keep 64 KiB alive.
 */
const slabBytes = 64 * 1024;

export class KeptBytes {
  #slab = new Uint8Array(0);
  #used = 0;

  /** Returns a copy of the bytes. */
  keep(bytes: Uint8Array): Uint8Array {
    if (bytes.length > slabBytes / 4) return new Uint8Array(bytes);
    if (this.#used + bytes.length > this.#slab.length) {
      this.#slab = new Uint8Array(slabBytes);
      this.#used = 0;
    }
    const kept = this.#slab.subarray(this.#used, this.#used + bytes.length);
    kept.set(bytes);
    this.#used += bytes.length;
    return kept;
  }
}
