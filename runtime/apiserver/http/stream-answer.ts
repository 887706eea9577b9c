/**
 * Writes an answer directly to its HTTP/2 stream. This bypasses the response object of Node.js, which always
 * waits for trailers. That wait costs each answer an extra frame, write and turn of the event loop.
 */
import type { ServerHttp2Stream } from 'node:http2';
import type { Outgoing } from './send-answer.ts';

export class StreamAnswer implements Outgoing {
  readonly #stream: ServerHttp2Stream;

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream;
  }

  /** Throws if the stream is closed. */
  writeHead(code: number, headers: Record<string, string | string[]>): void {
    // HTTP/2 forbids the header `connection`. (RFC 9113, 8.2.2)
    this.#stream.respond({ ...headers, connection: undefined, ':status': code });
  }

  write(bytes: Uint8Array): boolean {
    return this.#hasNoBody || this.#stream.write(bytes);
  }

  end(bytes?: Uint8Array): void {
    if (!this.#hasNoBody) this.#stream.end(bytes);
  }

  once(event: 'drain', listener: () => void): void {
    this.#stream.once(event, listener);
  }

  off(event: 'drain', listener: () => void): void {
    this.#stream.off(event, listener);
  }

  /**
   * Node.js ends the answer right after the headers if the method is HEAD, or the status is 204, 205 or 304.
   */
  get #hasNoBody(): boolean {
    return this.#stream.writableEnded;
  }
}
