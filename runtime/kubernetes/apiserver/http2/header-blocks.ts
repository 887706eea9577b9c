/** Joins a HEADERS frame with its CONTINUATION frames, and decompresses them. (RFC 9113, 4.3) */

import { GrowingBuffer } from '../../../base/encoding/growing-buffer.ts';
import type { Account } from '../http/peer-budget.ts';
import { contentOf, type Frame, frameFlags, frameTypes, Http2Error } from './frames.ts';
import { HeaderDecoder, type HeaderLimits } from './hpack/decoder.ts';
import type { Field } from './hpack/field.ts';

export interface HeaderBlock {
  readonly streamId: number;
  readonly endsStream: boolean;
  /** Null if the fields exceed the limits. */
  readonly fields: readonly Field[] | null;
}

/** Each frame counts at least this much, so that empty frames cannot continue a block without end. */
const minCountedBytes = 1024;

export class HeaderBlocks {
  readonly #decoder: HeaderDecoder;
  readonly #maxBytes: number;
  readonly #account: Account;
  readonly #content = new GrowingBuffer();
  /** The HEADERS frame of an incomplete block. */
  #first: Frame | null = null;
  #countedBytes = 0;

  constructor(limits: HeaderLimits, account: Account) {
    this.#account = account;
    this.#decoder = new HeaderDecoder(limits);
    this.#maxBytes = limits.maxHeaderBytes;
  }

  /** Whether the frame must be passed to `add`. No other frame may interrupt a block. */
  needs({ type }: Frame): boolean {
    return this.#first !== null || type === frameTypes.headers || type === frameTypes.continuation;
  }

  /**
   * Returns the block if this frame completes it.
   * @throws Http2Error
   */
  add(frame: Frame): HeaderBlock | null {
    const first = this.#first ?? frame;
    const expectedType = first === frame ? frameTypes.headers : frameTypes.continuation;
    if (frame.type !== expectedType || frame.streamId !== first.streamId)
      throw new Http2Error('protocol', 'the frames of a header block must follow each other');
    this.#countedBytes += Math.max(frame.payload.length, minCountedBytes);
    if (this.#countedBytes > this.#maxBytes)
      throw new Http2Error('enhanceYourCalm', `the headers have more than ${this.#maxBytes} bytes`);
    const piece = first === frame ? contentOf(frame) : frame.payload;
    this.#content.append(piece);
    // The buffer can be twice as large as its content.
    this.#account.charge(2 * piece.length);
    this.#first = (frame.flags & frameFlags.endHeaders) === 0 ? first : null;
    if (this.#first !== null) return null;
    this.#countedBytes = 0;
    this.#account.charge(-2 * this.#content.length);
    return {
      streamId: first.streamId,
      endsStream: (first.flags & frameFlags.endStream) !== 0,
      fields: this.#decoder.decode(this.#content.take()),
    };
  }
}
