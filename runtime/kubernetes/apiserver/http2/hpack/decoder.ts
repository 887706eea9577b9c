/** Decompresses the header blocks of one connection. They share a table of recent fields. (RFC 7541) */
import { Http2Error, noBytes } from '../frames.ts';
import type { Http2Limits } from '../limits.ts';
import { type Field, toField, withValue } from './field.ts';
import { decodeHuffman } from './huffman.ts';
import { staticTable } from './static-table.ts';

export type HeaderLimits = Pick<Http2Limits, 'maxHeaderBytes' | 'maxHeaderFields'>;

/** The protocol's default, which this server does not change. */
const maxTableBytes = 4096;
const staticFields = staticTable.map(([name, value = '']) => toField(name, value));

export class HeaderDecoder {
  readonly #limits: HeaderLimits;
  /** The newest field is first. */
  readonly #table: Field[] = [];
  #tableBytes = 0;
  #capacityBytes = maxTableBytes;
  #block = noBytes;
  #at = 0;

  constructor(limits: HeaderLimits) {
    this.#limits = limits;
  }

  /**
   * Returns null if the fields exceed the limits. Even then the whole block is read, because later blocks
   * depend on its changes to the table.
   * @throws Http2Error
   */
  decode(block: Buffer): Field[] | null {
    const { maxHeaderBytes, maxHeaderFields } = this.#limits;
    this.#block = block;
    this.#at = 0;
    while (((block[this.#at] ?? 0) & 0xe0) === 0x20) this.#resize(this.#readInteger(5));
    let fields: Field[] | null = [];
    let bytes = 0;
    while (this.#at < block.length) {
      const field = this.#readField();
      bytes += field.sizeBytes;
      if (bytes > maxHeaderBytes || fields?.length === maxHeaderFields) fields = null;
      fields?.push(field);
    }
    this.#block = noBytes;
    return fields;
  }

  /** (RFC 7541, 6) */
  #readField(): Field {
    const first = this.#block[this.#at] as number;
    if (first >= 0x80) return this.#fieldAt(this.#readInteger(7));
    const isKept = first >= 0x40;
    if (!isKept && first >= 0x20) throw invalid('the size of the table changes after a field');
    const index = this.#readInteger(isKept ? 6 : 4);
    const field =
      index === 0
        ? toField(this.#readString(), this.#readString())
        : withValue(this.#fieldAt(index), this.#readString());
    if (isKept) {
      this.#table.unshift(field);
      this.#tableBytes += field.sizeBytes;
      this.#evict();
    }
    return field;
  }

  #fieldAt(index: number): Field {
    const field =
      index <= staticFields.length ? staticFields[index - 1] : this.#table[index - staticFields.length - 1];
    if (field === undefined) throw invalid(`the table has no field ${index}`);
    return field;
  }

  #resize(capacityBytes: number): void {
    if (capacityBytes > maxTableBytes) throw invalid(`the table may have at most ${maxTableBytes} bytes`);
    this.#capacityBytes = capacityBytes;
    this.#evict();
  }

  #evict(): void {
    while (this.#tableBytes > this.#capacityBytes) this.#tableBytes -= (this.#table.pop() as Field).sizeBytes;
  }

  /** (RFC 7541, 5.2) */
  #readString(): string {
    const isHuffman = (this.#block[this.#at] ?? 0) >= 0x80;
    const length = this.#readInteger(7);
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#block.length) throw invalid('it ends within a string');
    return isHuffman
      ? decodeHuffman(this.#block, start, this.#at)
      : this.#block.toString('latin1', start, this.#at);
  }

  /** (RFC 7541, 5.1) */
  #readInteger(prefixBits: number): number {
    const full = (1 << prefixBits) - 1;
    let value = this.#readByte() & full;
    if (value < full) return value;
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.#readByte();
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw invalid('a number is too large');
  }

  #readByte(): number {
    const byte = this.#block[this.#at++];
    if (byte === undefined) throw invalid('it ends within a field');
    return byte;
  }
}

function invalid(why: string): Http2Error {
  return new Http2Error('compression', `a header block is invalid: ${why}`);
}
