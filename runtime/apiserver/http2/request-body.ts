/**
 * The body of a request. The stream's window limits how much of it can wait here: the client may send more
 * only when the handler reads. (RFC 9113, 5.2 and 6.9)
 */
import { Readable } from 'node:stream';
import { GrowingBuffer } from '../../encoding/growing-buffer.ts';
import type { ErrorCode } from './frames.ts';

export interface BodyOptions {
  /** From the header `content-length`. */
  readonly announcedBytes: number | null;
  readonly windowBytes: number;
  /** Allows the client to send this many more bytes. */
  readonly grant: (bytes: number) => void;
}

export class RequestBody {
  readonly #options: BodyOptions;
  readonly #unread = new GrowingBuffer();
  #receivedBytes = 0;
  /** The part of the window that the client has used. */
  #usedBytes = 0;
  #isComplete = false;
  #reader: Readable | null = null;
  #isReaderWaiting = false;

  constructor(options: BodyOptions) {
    this.#options = options;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Whether the client has ended the request without sending any content. */
  get isAbsent(): boolean {
    return this.#isComplete && this.#receivedBytes === 0;
  }

  /** Returns the body if all of it has arrived. Otherwise returns null, and the caller must use `open`. */
  takeIfComplete(): Buffer | null {
    return this.#isComplete && this.#reader === null ? this.#unread.take() : null;
  }

  /** The caller may destroy the result. This does not affect the answer. */
  open(): Readable {
    this.#reader ??= new Readable({
      read: () => {
        this.#isReaderWaiting = true;
        this.#deliver();
      },
    });
    return this.#reader;
  }

  /**
   * Returns the error with which the stream must be reset, or null.
   * @param frameBytes the size of the content with its padding
   */
  receive(content: Buffer, frameBytes: number, isLast: boolean): ErrorCode | null {
    const { announcedBytes, windowBytes } = this.#options;
    if (this.#isComplete) return 'streamClosed';
    this.#usedBytes += frameBytes;
    if (this.#usedBytes > windowBytes) return 'flowControl';
    this.#receivedBytes += content.length;
    const missingBytes = announcedBytes === null ? 0 : announcedBytes - this.#receivedBytes;
    if (missingBytes < 0 || (isLast && missingBytes > 0)) return 'protocol';
    this.#unread.append(content);
    this.#isComplete = isLast;
    this.#deliver();
    return null;
  }

  /** Tells the reader of an incomplete body that the rest will not come. */
  abandon(): void {
    if (!this.#isComplete) this.#reader?.destroy();
  }

  #deliver(): void {
    const reader = this.#reader;
    if (reader === null || reader.destroyed || !this.#isReaderWaiting) return;
    if (!this.#isComplete && this.#usedBytes >= this.#options.windowBytes / 4) {
      this.#options.grant(this.#usedBytes);
      this.#usedBytes = 0;
    }
    // One push for each request of the reader. It asks again when it has room.
    if (this.#unread.length === 0 && !this.#isComplete) return;
    this.#isReaderWaiting = false;
    reader.push(this.#unread.length === 0 ? null : this.#unread.take());
  }
}
