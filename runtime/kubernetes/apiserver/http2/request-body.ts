/**
 * The body of a request. The stream's window limits how much of it can wait here: the client may send more
 * only when the handler reads. (RFC 9113, 5.2 and 6.9)
 */
import { Readable } from 'node:stream';
import { GrowingBuffer } from '../../../base/encoding/growing-buffer.ts';
import type { ErrorCode } from './frames.ts';

export interface BodyOptions {
  /** From the header `content-length`. */
  readonly announcedBytes: number | null;
  readonly windowBytes: number;
  /** Allows the client to send this many more bytes. */
  readonly grant: (bytes: number) => void;
}

export interface BodyReader {
  readonly onData: (piece: Buffer) => void;
  /** Not called if the stream closes before the body is complete. */
  readonly onEnd: () => void;
}

export class RequestBody {
  readonly #options: BodyOptions;
  readonly #unread = new GrowingBuffer();
  #receivedBytes = 0;
  /** The part of the window that the client has used. */
  #usedBytes = 0;
  #isComplete = false;
  #reader: BodyReader | null = null;
  #isPaused = true;
  #readable: Readable | null = null;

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

  /** Passes the body to the reader until `pause` is called. This is cheaper than `open`. */
  read(reader: BodyReader): void {
    this.#reader = reader;
    this.#isPaused = false;
    this.#deliver();
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** The caller may destroy the result. This does not affect the answer. */
  open(): Readable {
    const push = (piece: Buffer | null): void => {
      // The stream asks for the next piece when it has room.
      this.pause();
      this.#readable?.push(piece);
    };
    this.#readable ??= new Readable({ read: () => this.read({ onData: push, onEnd: () => push(null) }) });
    return this.#readable;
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
    if (!this.#isComplete) this.#readable?.destroy();
  }

  #deliver(): void {
    if (this.#isPaused) return;
    if (!this.#isComplete && this.#usedBytes >= this.#options.windowBytes / 4) {
      this.#options.grant(this.#usedBytes);
      this.#usedBytes = 0;
    }
    if (this.#unread.length > 0) this.#reader?.onData(this.#unread.take());
    if (this.#isComplete && !this.#isPaused) this.#reader?.onEnd();
  }
}
