/**
 * Requests and responses over one connection. Several requests can be in flight at once. Each message is one
 * frame that contains JSON and byte strings (`base/encoding/envelope.ts`).
 */
import type { Duplex } from 'node:stream';
import { decodeEnvelope, encodeEnvelope } from '../base/encoding/envelope.ts';
import { monotonicNow } from '../base/host/time.ts';
import { messageOf } from '../base/message-of.ts';
import { orNull } from '../base/or-null.ts';
import type { AnswerTimes } from './answer-times.ts';
import { readFrames, writeFrame, writeFrames } from './frames.ts';
import { startPatientTimer } from './patient-timer.ts';

/**
 * A failed request. If the peer refused the request, `code` comes from the peer. If there was no answer,
 * `code` is the reason, such as `closed` or `timeout`.
 */
export class RpcError extends Error {
  override readonly name = 'RpcError';
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Answers one request, or throws. An `RpcError` is passed on to the caller unchanged. */
export type RpcHandler = (method: string, params: Record<string, unknown>) => Promise<unknown>;

/** While a connection has this many unanswered requests, nothing more is read from it. */
const maxActiveRequests = 256;

/** Serves requests until the connection ends. */
export function serveRpc(stream: Duplex, frameLimitBytes: number, handler: RpcHandler): void {
  let active = 0;
  const answers: Uint8Array[] = [];
  const flush = (): void => {
    const frames = answers.splice(0);
    active -= frames.length;
    if (stream.writable) writeFrames(stream, frames);
    if (active < maxActiveRequests) stream.resume();
  };
  // Answers that are ready at the same time share one write.
  const respond = (answer: Record<string, unknown>): void => {
    if (answers.push(encodeEnvelope(answer)) === 1) process.nextTick(flush);
  };
  readFrames(stream, frameLimitBytes, {
    onFrame: (frame) => {
      const request = decodeRequest(frame);
      if (request === null) return void stream.destroy();
      active += 1;
      if (active >= maxActiveRequests) stream.pause();
      const { id, method, params } = request;
      handler(method, params).then(
        (result) => respond({ id, result: result ?? null }),
        (error: unknown) => respond({ id, error: describe(error) }),
      );
    },
    onEnd: () => {},
  });
}

/**
 * Sends a request with a timeout that adapts to earlier answers from the same peer. Rejects as `ask` does.
 * @param key names the peer and the method
 */
export async function askInTime<Result>(
  times: AnswerTimes,
  key: string,
  defaultMilliseconds: number,
  ask: (limitMilliseconds: number) => Promise<Result>,
): Promise<Result> {
  const limit = times.limit(key, defaultMilliseconds);
  const startedAt = monotonicNow();
  try {
    const result = await ask(limit);
    times.answered(key, monotonicNow() - startedAt);
    return result;
  } catch (error) {
    if (error instanceof RpcError && error.code === 'timeout') times.unanswered(key, limit);
    throw error;
  }
}

export class RpcClient {
  readonly #stream: Duplex;
  readonly #waiting = new Map<
    number,
    { resolve: (result: unknown) => void; reject: (error: RpcError) => void }
  >();
  #lastId = 0;
  #closed = false;

  constructor(stream: Duplex, frameLimitBytes: number, onClose: () => void = () => {}) {
    this.#stream = stream;
    readFrames(stream, frameLimitBytes, {
      onFrame: (frame) => this.#onFrame(frame),
      onEnd: () => {
        this.#closed = true;
        for (const { reject } of this.#waiting.values())
          reject(new RpcError('closed', 'The connection was closed.'));
        this.#waiting.clear();
        onClose();
      },
    });
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Rejects with `RpcError`. A request that got no answer may still take effect. */
  request(method: string, params: Record<string, unknown>, timeoutMilliseconds: number): Promise<unknown> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      if (this.#closed) return reject(new RpcError('closed', 'The connection is closed.'));
      const stopTimer = startPatientTimer(timeoutMilliseconds, () => {
        this.#waiting.delete(id);
        // The peer is offline or hangs. Close the connection, so that the next request opens a new one.
        this.close();
        reject(new RpcError('timeout', `No answer to ${method} within ${timeoutMilliseconds} ms.`));
      });
      const settle =
        <T>(then: (value: T) => void) =>
        (value: T): void => {
          stopTimer();
          then(value);
        };
      this.#waiting.set(id, { resolve: settle(resolve), reject: settle(reject) });
      writeFrame(this.#stream, encodeEnvelope({ id, method, params }));
    });
  }

  close(): void {
    this.#stream.destroy();
  }

  #onFrame(frame: Uint8Array): void {
    const answer = decodeAnswer(frame);
    if (answer === null) return void this.#stream.destroy();
    const waiting = this.#waiting.get(answer.id);
    this.#waiting.delete(answer.id);
    if (answer.error) waiting?.reject(new RpcError(answer.error.code, answer.error.message));
    else waiting?.resolve(answer.result);
  }
}

function describe(error: unknown): { code: string; message: string } {
  if (error instanceof RpcError) return { code: error.code, message: error.message };
  return { code: 'internal', message: messageOf(error) };
}

function decodeRequest(
  frame: Uint8Array,
): { id: number; method: string; params: Record<string, unknown> } | null {
  const value = decodeObject(frame);
  if (typeof value?.id !== 'number' || typeof value.method !== 'string') return null;
  const params = value.params;
  if (typeof params !== 'object' || params === null) return null;
  return { id: value.id, method: value.method, params: params as Record<string, unknown> };
}

function decodeAnswer(
  frame: Uint8Array,
): { id: number; result: unknown; error: { code: string; message: string } | null } | null {
  const value = decodeObject(frame);
  if (typeof value?.id !== 'number') return null;
  const error = value.error as { code?: unknown; message?: unknown } | undefined;
  if (error === undefined) return { id: value.id, result: value.result, error: null };
  return {
    id: value.id,
    result: null,
    error: { code: String(error?.code), message: String(error?.message) },
  };
}

function decodeObject(frame: Uint8Array): Record<string, unknown> | null {
  const value = orNull(() => decodeEnvelope(frame));
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Record<string, unknown>)
    : null;
}
