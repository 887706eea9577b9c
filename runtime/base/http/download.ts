/**
 * Streams a file, and continues where a connection broke. The file may change between two connections, so the
 * caller must check a hash or a signature.
 */
import type { IncomingMessage } from 'node:http';
import { type FollowOptions, follow } from './follow.ts';
import { HttpError, StatusError } from './http-error.ts';
import { pauseOrThrow } from './retry.ts';

/** Follows redirects and retries. Throws `StatusError` for a status such as 404. */
export function download(url: URL, options: FollowOptions = {}): AsyncGenerator<Buffer> {
  return resume(async (range) => {
    const { response } = await follow(url, { ...options, headers: { ...options.headers, ...range } });
    return response;
  }, options.signal);
}

/** Like `download`, for a client that sends the request itself. `get` must add the given headers. */
export async function* resume(
  get: (headers: Readonly<Record<string, string>>) => Promise<IncomingMessage>,
  signal?: AbortSignal,
): AsyncGenerator<Buffer> {
  let doneBytes = 0;
  let retries = 0;
  for (;;) {
    const offset = doneBytes;
    let response: IncomingMessage | undefined;
    try {
      response = await get(offset === 0 ? {} : { range: `bytes=${offset}-` });
      let position = startOf(response, offset);
      for await (const piece of response as AsyncIterable<Buffer>) {
        const fresh = piece.subarray(doneBytes - position);
        position += piece.length;
        doneBytes += fresh.length;
        if (fresh.length > 0) yield fresh;
      }
      return;
    } catch (error) {
      response?.destroy();
      signal?.throwIfAborted();
      // Only attempts without progress count, so a large file also arrives over a bad link.
      if (doneBytes > offset) retries = 0;
      else await pauseOrThrow(error, retries++, signal);
    }
  }
}

/** A server may ignore the range, and send the whole file. */
function startOf(response: IncomingMessage, offset: number): number {
  if (response.statusCode === 200) return 0;
  if (response.statusCode !== 206) throw new StatusError(response);
  const start = Number(/^bytes (\d+)-/.exec(response.headers['content-range'] ?? '')?.[1]);
  if (start <= offset) return start;
  throw new HttpError('BAD_RANGE', 'it sends the wrong part of the file');
}
