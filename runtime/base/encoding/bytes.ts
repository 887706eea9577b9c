/**
 * Reads and writes compact binary records. Whole numbers below 2^53 are written with a variable length
 * (LEB128). The length of a byte string is written before its bytes. Use this format for data that is encoded
 * thousands of times a second, such as commands, their results and consensus messages.
 */

/**
 * `ByteReader` throws this error for invalid bytes, which come from a sender that is hostile, is broken, or
 * runs another version. `ByteWriter` throws it for a value that it cannot write.
 */
export class BytesError extends Error {
  override readonly name = 'BytesError';
}

const firstBytes = 256;
/** A whole number has at most eight bytes, because it has 53 bits and each byte holds seven. */
const maxWhole = 8;

export class ByteWriter {
  #buffer = Buffer.allocUnsafe(firstBytes);
  #length = 0;

  byte(value: number): this {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
    return this;
  }

  flag(value: boolean): this {
    return this.byte(value ? 1 : 0);
  }

  /** A whole number from 0 to 2^53 - 1. */
  whole(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new BytesError(`${value} is not a whole number`);
    this.#reserve(maxWhole);
    let rest = value;
    while (rest >= 0x80) {
      this.#buffer[this.#length++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#buffer[this.#length++] = rest;
    return this;
  }

  bytes(value: Uint8Array): this {
    this.whole(value.length);
    return this.raw(value);
  }

  /** Writes bytes without their length, which the reader must know. */
  raw(value: Uint8Array): this {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
    return this;
  }

  text(value: string): this {
    return this.bytes(Buffer.from(value, 'utf8'));
  }

  /** Writes an ID of sixteen hexadecimal digits as eight bytes. */
  id(value: string): this {
    this.#reserve(8);
    if (this.#buffer.write(value, this.#length, 8, 'hex') !== 8) throw new BytesError(`${value} is no id`);
    this.#length += 8;
    return this;
  }

  list<Item>(items: readonly Item[], write: (item: Item) => void): this {
    this.whole(items.length);
    for (const item of items) write(item);
    return this;
  }

  /** Returns a copy of the written bytes. Keeping the copy does not keep the writer's larger buffer alive. */
  finish(): Uint8Array {
    return Buffer.from(this.#buffer.subarray(0, this.#length));
  }

  /** The number of bytes that were written. */
  get length(): number {
    return this.#length;
  }

  /** Discards all but the first `length` bytes. The writer keeps its buffer for later writes. */
  truncate(length: number): void {
    this.#length = Math.min(length, this.#length);
  }

  /** Returns a copy of the written bytes that can be transferred to another thread. */
  toArrayBuffer(): ArrayBuffer {
    const copy = Buffer.allocUnsafeSlow(this.#length);
    this.#buffer.copy(copy, 0, 0, this.#length);
    return copy.buffer;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(Math.max(this.#buffer.length * 2, this.#length + bytes));
    this.#buffer.copy(larger, 0, 0, this.#length);
    this.#buffer = larger;
  }
}

/** Every method throws `BytesError` if bytes are missing or not valid. */
export class ByteReader {
  readonly #buffer: Buffer;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  byte(): number {
    const value = this.#buffer[this.#offset++];
    if (value === undefined) throw new BytesError('the record ends too early');
    return value;
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new BytesError(`${value} is not a flag, which must be 0 or 1`);
    return value === 1;
  }

  whole(): number {
    let value = 0;
    let scale = 1;
    for (let position = 0; position < maxWhole; position += 1) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) break;
        return value;
      }
      scale *= 0x80;
    }
    throw new BytesError('a number is too large');
  }

  /** Returns a view of the record, not a copy. */
  bytes(): Uint8Array {
    return this.raw(this.whole());
  }

  raw(length: number): Uint8Array {
    const end = this.#offset + length;
    if (end > this.#buffer.length) throw new BytesError('a byte string reaches past the end');
    const value = this.#buffer.subarray(this.#offset, end);
    this.#offset = end;
    return value;
  }

  text(): string {
    return Buffer.from(this.bytes()).toString('utf8');
  }

  id(): string {
    const start = this.#offset;
    this.raw(8);
    return this.#buffer.toString('hex', start, start + 8);
  }

  list<Item>(read: () => Item): Item[] {
    const count = this.whole();
    // Every item has at least one byte, so a list cannot have more items than there are unread bytes. Without
    // this check, a wrong count could allocate a huge amount of memory.
    if (count > this.#buffer.length - this.#offset) throw new BytesError('a list reaches past the end');
    const items: Item[] = [];
    while (items.length < count) items.push(read());
    return items;
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#buffer.length;
  }

  /** Throws if there are unread bytes. */
  end(): void {
    if (!this.isAtEnd) throw new BytesError('there are bytes after the end');
  }
}
