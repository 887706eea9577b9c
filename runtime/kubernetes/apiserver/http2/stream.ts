/** One request and its answer. The answer is sent as the client's windows allow. (RFC 9113, 5 and 8.1) */

import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import {
  type ErrorCode,
  frameFlags,
  frameTypes,
  headerFrames,
  maxPayloadBytes,
  maxWindowBytes,
  noBytes,
  resetFrame,
  windowUpdateFrame,
} from './frames.ts';
import { type AnswerHeaders, encodeHeaders } from './hpack/encoder.ts';
import { httpDate } from './http-date.ts';
import type { LateResets } from './late-resets.ts';
import { RequestBody } from './request-body.ts';
import type { RequestHead } from './request-head.ts';
import type { Sender } from './sender.ts';

/** All streams of a connection share this. */
export interface StreamContext {
  readonly sender: Sender;
  readonly lateResets: LateResets;
  readonly bodyWindowBytes: number;
  readonly onClosed: (stream: Http2Stream) => void;
}

const stallMilliseconds = 60_000;
const codesWithoutBody: ReadonlySet<number> = new Set([204, 205, 304]);

/** A closed stream ignores all calls that would send something. */
export class Http2Stream {
  readonly id: number;
  readonly head: RequestHead;
  readonly body: RequestBody;
  /** Called once. `isAnswered` is false if the stream or its connection has ended before the answer. */
  onClose: ((isAnswered: boolean) => void) | null = null;
  readonly #context: StreamContext;
  /** The stream's window minus the initial window, which can change at any time. */
  #creditBytes = 0;
  readonly #pending: Uint8Array[] = [];
  #state: 'open' | 'ending' | 'closed' = 'open';
  #onDrain: (() => void) | null = null;
  #mayStall = true;
  #stallTimer: NodeJS.Timeout | undefined;

  constructor(id: number, head: RequestHead, context: StreamContext) {
    this.id = id;
    this.head = head;
    this.#context = context;
    this.body = new RequestBody({
      announcedBytes: head.contentLength,
      windowBytes: context.bodyWindowBytes,
      grant: (bytes) => {
        if (this.#state !== 'closed') context.sender.send(windowUpdateFrame(id, bytes));
      },
    });
  }

  /** How many bytes the client accepts on this stream. Negative if its settings have reduced the window. */
  get windowBytes(): number {
    return this.#context.sender.initialStreamWindowBytes + this.#creditBytes;
  }

  /** From now on, resets the stream if the client accepts no byte of a waiting answer for a minute. */
  limitStalls(): void {
    this.#mayStall = false;
  }

  /** Ends the answer too, if it can have no body. Throws if a header has forbidden characters. */
  writeHead(code: number, headers: AnswerHeaders): void {
    if (this.#state !== 'open') return;
    const isLast = code >= 200 && (this.head.method === 'HEAD' || codesWithoutBody.has(code));
    for (const frame of headerFrames(this.id, encodeHeaders(code, headers, httpDate()), isLast))
      this.#context.sender.send(frame);
    if (isLast) this.#finish();
  }

  /** Returns false if the caller must wait for `drain`. The caller must not change the bytes afterwards. */
  write(bytes: Uint8Array): boolean {
    if (this.#state !== 'open' || bytes.length === 0) return true;
    this.#pending.push(bytes);
    this.sendPending();
    return this.#pending.length === 0;
  }

  end(bytes: Uint8Array = noBytes): void {
    if (this.#state !== 'open') return;
    this.#state = 'ending';
    if (bytes.length > 0 || this.#pending.length === 0) this.#pending.push(bytes);
    this.sendPending();
  }

  /** A stream has one writer, and so only one listener. */
  once(_: 'drain', listener: () => void): void {
    this.#onDrain = listener;
  }

  off(): void {
    this.#onDrain = null;
  }

  reset(code: ErrorCode): void {
    if (this.#state === 'closed') return;
    this.#context.sender.send(resetFrame(this.id, code));
    this.close(false);
  }

  /** Tells the client that the answer stays incomplete. */
  fail(): void {
    if (this.#state === 'closed') return;
    this.#context.lateResets.add(this.id, 'internal');
    this.close(false);
  }

  growWindow(bytes: number): void {
    this.#creditBytes += bytes;
    if (bytes === 0) this.reset('protocol');
    else if (this.windowBytes > maxWindowBytes) this.reset('flowControl');
    else this.sendPending();
  }

  /** Sends as much as the windows allow. */
  sendPending(): void {
    const { sender } = this.#context;
    for (let next = this.#pending[0]; next !== undefined; next = this.#pending[0]) {
      // An empty frame, which ends the answer, needs no window.
      if (next.length > 0 && (this.windowBytes <= 0 || sender.roomBytes === 0))
        return void this.#waitForClient();
      this.#sendFrame(next);
    }
    const onDrain = this.#onDrain;
    this.#onDrain = null;
    onDrain?.();
  }

  /** Closes the stream without telling the client. */
  close(isAnswered: boolean): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#pending.length = 0;
    clearTimeout(this.#stallTimer);
    this.#context.sender.stopWaiting(this);
    this.body.abandon();
    this.#context.onClosed(this);
    this.onClose?.(isAnswered);
  }

  #waitForClient(): void {
    if (this.windowBytes > 0) this.#context.sender.waitForRoom(this);
    if (!this.#mayStall)
      this.#stallTimer ??= setTimeout(() => this.reset('cancel'), stallMilliseconds).unref();
  }

  /** Sends the first pending piece, or its start. */
  #sendFrame(piece: Uint8Array): void {
    const { sender } = this.#context;
    clearTimeout(this.#stallTimer);
    this.#stallTimer = undefined;
    const length = Math.min(maxPayloadBytes, sender.roomBytes, Math.max(this.windowBytes, 0));
    const payload = piece.length <= length ? piece : piece.subarray(0, length);
    if (payload === piece) this.#pending.shift();
    else this.#pending[0] = piece.subarray(length);
    this.#creditBytes -= payload.length;
    const isLast = this.#state === 'ending' && this.#pending.length === 0;
    sender.send({
      type: frameTypes.data,
      flags: isLast ? frameFlags.endStream : 0,
      streamId: this.id,
      payload,
    });
    if (isLast) this.#finish();
  }

  #finish(): void {
    // Tell the client that the rest of its body is not needed.
    if (!this.body.isComplete) this.#context.lateResets.add(this.id, 'none');
    this.close(true);
  }
}
