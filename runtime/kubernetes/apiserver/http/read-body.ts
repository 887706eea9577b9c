/** Reads the body of a request, with limits for its size and time. */
import type { Readable } from 'node:stream';
import { GrowingBuffer } from '../../../base/encoding/growing-buffer.ts';
import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import { ApiError } from '../../api/status.ts';
import type { RequestBody } from '../http2/request-body.ts';
import type { RequestHeaders } from './exchange.ts';

/** The limit of kube-apiserver. */
export const bodyLimitBytes = 3 * 1024 * 1024;
const bodyMilliseconds = 60_000;

export type BodySource = Pick<RequestBody, 'read' | 'pause'>;

/** The caller must handle the stream's errors, and abort the signal of `readBody` after one. */
export function sourceOf(stream: Readable): BodySource {
  return {
    read: ({ onData, onEnd }) => void stream.on('data', onData).once('end', onEnd),
    pause: () => void stream.pause(),
  };
}

/**
 * @param signal aborted when the client has disconnected.
 * @throws ApiError (400, 413, 504) if the body is incomplete, too long, or does not arrive in time
 */
export async function readBody(
  source: BodySource,
  headers: RequestHeaders,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const announced = Number(headers['content-length'] ?? 0);
  if (announced > bodyLimitBytes) throw tooLong();
  if (signal.aborted) throw cutOff();
  return await collect(source, signal);
}

function collect(source: BodySource, gone: AbortSignal): Promise<Uint8Array> {
  const body = new GrowingBuffer();
  return new Promise((resolve, reject) => {
    const leave = (): void => fail(cutOff());
    const timer = setTimeout(() => fail(tooLate()), bodyMilliseconds);
    const settle = (): void => {
      clearTimeout(timer);
      gone.removeEventListener('abort', leave);
    };
    const fail = (error: ApiError): void => {
      settle();
      source.pause();
      reject(error);
    };
    gone.addEventListener('abort', leave);
    source.read({
      onData: (piece) => {
        if (body.length + piece.length <= bodyLimitBytes) body.append(piece);
        else fail(tooLong());
      },
      onEnd: () => {
        settle();
        resolve(body.take());
      },
    });
  });
}

function tooLong(): ApiError {
  return new ApiError('RequestEntityTooLarge', `Request entity too large: limit is ${bodyLimitBytes}`);
}

function tooLate(): ApiError {
  const seconds = bodyMilliseconds / 1000;
  return new ApiError('Timeout', `the body of the request did not arrive within ${seconds} seconds`);
}

function cutOff(): ApiError {
  return new ApiError('BadRequest', 'the connection was closed before the body of the request was complete');
}
