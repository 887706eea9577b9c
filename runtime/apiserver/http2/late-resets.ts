/**
 * Resets streams a little later than their last frames. curl 7 discards an answer that arrives together with
 * the reset of its stream, so its user would not see why an upload was refused.
 */
import { type ErrorCode, resetFrame } from './frames.ts';
import type { Sender } from './sender.ts';

const delayMilliseconds = 100;

export class LateResets {
  readonly #sender: Sender;
  readonly #due = new Map<number, { readonly code: ErrorCode; readonly timer: NodeJS.Timeout }>();

  constructor(sender: Sender) {
    this.#sender = sender;
  }

  add(streamId: number, code: ErrorCode): void {
    const send = (): void => {
      this.#due.delete(streamId);
      this.#sender.send(resetFrame(streamId, code));
    };
    this.#due.set(streamId, { code, timer: setTimeout(send, delayMilliseconds).unref() });
  }

  /** A client that has sent its whole request need not be told to stop, but must hear of a failure. */
  noteEnd(streamId: number): void {
    if (this.#due.get(streamId)?.code === 'none') this.noteReset(streamId);
  }

  noteReset(streamId: number): void {
    clearTimeout(this.#due.get(streamId)?.timer);
    this.#due.delete(streamId);
  }
}
