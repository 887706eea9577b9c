/**
 * Resets streams a little later than their last frames. curl 7 discards an answer that arrives together with
 * the reset of its stream, so its user would not see why an upload was refused. Java 17 hangs if the reset
 * interrupts its upload, so a client that goes on sending may finish. Its bytes are discarded.
 */

import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import type { Account } from '../http/peer-budget.ts';
import { type ErrorCode, resetFrame, windowUpdateFrame } from './frames.ts';
import type { Sender } from './sender.ts';

const delayMilliseconds = 100;
/** An upload that continues after its answer is reset after a pause of this length, or after these bytes. */
const maxDiscarded = { pauseMilliseconds: 1_000, bytes: 8 * 1024 * 1024 };
/** Each frame counts at least this much, so that empty frames cannot delay a reset without end. */
const minCountedBytes = 1024;
/** The estimated memory of a due reset. */
const dueBytes = 512;

interface DueReset {
  readonly code: ErrorCode;
  timer: NodeJS.Timeout;
  discardedBytes: number;
}

export class LateResets {
  readonly #sender: Sender;
  readonly #account: Account;
  readonly #due = new Map<number, DueReset>();

  constructor(sender: Sender, account: Account) {
    this.#sender = sender;
    this.#account = account;
  }

  add(streamId: number, code: ErrorCode): void {
    this.#due.set(streamId, {
      code,
      timer: this.#resetAfter(delayMilliseconds, streamId, code),
      discardedBytes: 0,
    });
    this.#account.charge(dueBytes);
    if (code === 'none') this.#sender.send(windowUpdateFrame(streamId, maxDiscarded.bytes));
  }

  noteData(streamId: number, bytes: number): void {
    const due = this.#due.get(streamId);
    if (due?.code !== 'none' || due.discardedBytes >= maxDiscarded.bytes) return;
    due.discardedBytes += Math.max(bytes, minCountedBytes);
    clearTimeout(due.timer);
    due.timer = this.#resetAfter(maxDiscarded.pauseMilliseconds, streamId, due.code);
  }

  /** A client that has sent its whole request need not be told to stop, but must hear of a failure. */
  noteEnd(streamId: number): void {
    if (this.#due.get(streamId)?.code === 'none') this.noteReset(streamId);
  }

  noteReset(streamId: number): void {
    clearTimeout(this.#due.get(streamId)?.timer);
    if (this.#due.delete(streamId)) this.#account.charge(-dueBytes);
  }

  #resetAfter(milliseconds: number, streamId: number, code: ErrorCode): NodeJS.Timeout {
    return setTimeout(() => {
      this.noteReset(streamId);
      this.#sender.send(resetFrame(streamId, code));
    }, milliseconds).unref();
  }
}
