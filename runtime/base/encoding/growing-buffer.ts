/**
 * Collects pieces of bytes from a peer. A list would be simpler, but tiny pieces would take far more memory
 * than their bytes, and each could keep a large buffer of the socket.
 */

const noBytes: Buffer = Buffer.alloc(0);

export class GrowingBuffer {
  #bytes = noBytes;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** The memory that the buffer takes, in bytes. */
  get capacity(): number {
    return this.#bytes.length;
  }

  /** Returns all bytes, and keeps them. */
  peek(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  /** The first piece is not copied, so the caller must not change it. */
  append(piece: Buffer): void {
    const length = this.#length + piece.length;
    if (this.#length === 0) this.#bytes = piece;
    else {
      if (length > this.#bytes.length) {
        const larger = Buffer.allocUnsafe(2 * length);
        this.#bytes.copy(larger, 0, 0, this.#length);
        this.#bytes = larger;
      }
      this.#bytes.set(piece, this.#length);
    }
    this.#length = length;
  }

  /** Returns all bytes, and empties the buffer. */
  take(): Buffer {
    const all = this.#length === this.#bytes.length ? this.#bytes : this.#bytes.subarray(0, this.#length);
    this.#bytes = noBytes;
    this.#length = 0;
    return all;
  }
}
