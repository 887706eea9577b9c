/**
 * Writes the pieces of a stream, such as the events of a watch, at the end of the event loop's turn. So the
 * answer to a write is sent before the watches' copies of it, and events of one turn share one write.
 */

import { threadState } from '../../../base/host/thread-state.ts';
import { setImmediate } from '../../../base/host/time.ts';
import { sendBytes, type Writable } from './send-bytes.ts';

/** If this much is waiting, it is written at once, so that a slow client stops the stream in time. */
const maxWaitingBytes = 16 * 1024;

/** The writers with waiting pieces. They share one timer, because one change can reach thousands. */
const due = threadState((): StreamWriter[] => []);

function flushDue(): void {
  for (const writer of due().splice(0)) writer.flush();
}

export class StreamWriter {
  readonly #outgoing: Writable;
  readonly #gone: AbortSignal;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  /** Resolves when the client has read enough of the last write, or is gone. Null if no write is blocked. */
  #blocked: Promise<void> | null = null;

  constructor(outgoing: Writable, gone: AbortSignal) {
    this.#outgoing = outgoing;
    this.#gone = gone;
  }

  /**
   * If the client is slow, returns a promise that resolves when more can be sent. Throws or rejects if the
   * client is gone. The caller must not change the bytes afterwards.
   */
  write(bytes: Uint8Array): void | Promise<void> {
    this.#gone.throwIfAborted();
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (this.#blocked !== null || this.#waitingBytes >= maxWaitingBytes) return this.#untilWritten();
    if (this.#waiting.length === 1 && due().push(this) === 1) setImmediate(flushDue);
  }

  /** Resolves when all pieces are written. Rejects if the client is gone before that. */
  async finish(): Promise<void> {
    await this.#untilWritten();
  }

  /** Writes the waiting pieces, unless an earlier write is blocked. They then follow that write. */
  flush(): void {
    if (this.#blocked !== null || this.#waiting.length === 0 || this.#gone.aborted) return;
    const first = this.#waiting[0] as Uint8Array;
    const bytes = this.#waiting.length === 1 ? first : Buffer.concat(this.#waiting, this.#waitingBytes);
    this.#waiting = [];
    this.#waitingBytes = 0;
    const sending = sendBytes(this.#outgoing, bytes, this.#gone);
    if (sending !== undefined) this.#blockUntil(sending);
  }

  #blockUntil(sent: Promise<void>): void {
    const unblock = (): void => {
      this.#blocked = null;
      this.flush();
    };
    this.#blocked = sent.then(unblock, unblock);
  }

  #untilWritten(): void | Promise<void> {
    this.flush();
    return this.#blocked?.then(() => {
      this.#gone.throwIfAborted();
      return this.#untilWritten();
    });
  }
}
