/** Requests and answers as the API handles them, for both versions of HTTP. */
import type { X509Certificate } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Duplex, Readable } from 'node:stream';

/** The names are in lower case, as in Node.js. */
export type RequestHeaders = IncomingHttpHeaders;

export interface HttpRequest {
  readonly method: string;
  /** Without the query, percent-encoded as it was received. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The query as it was received, to pass it on unchanged. Default: the text of `query`. */
  readonly rawQuery?: string;
  readonly headers: RequestHeaders;
  /** Alternating names and values, as they were received. A name can occur several times. */
  readonly rawHeaders: readonly string[];
  /** The client's certificate from the TLS handshake, then the rest of its chain. Empty if there is none. */
  readonly certificates: () => readonly X509Certificate[];
  /** @throws ApiError (400, 413, 504) if the body is incomplete, too long, or does not arrive in time */
  readonly readBody: () => Promise<Uint8Array>;
  /**
   * The body as a stream, to forward it. Call either this function or `readBody`, not both. Null if there is
   * no body.
   */
  readonly openBody?: () => Readable | null;
  /** The protocol to which the client wants to change the connection. Undefined for ordinary requests. */
  readonly upgrade?: string | undefined;
  /**
   * Counts memory until the request ends. A negative amount is given back. Missing within this process.
   * @throws ApiError (429) if the connection holds too much
   */
  readonly hold?: ((bytes: number) => void) | undefined;
  /** Aborted when the client has disconnected. */
  readonly signal: AbortSignal;
  /** The address of the client; undefined for requests within this process. */
  readonly remoteAddress?: string | undefined;
}

export type Headers = Readonly<Record<string, string | readonly string[]>>;

export interface HttpAnswer {
  readonly code: number;
  readonly headers: Headers;
  /** Buffers that are sent one after the other, or a function that sends bytes until the answer ends. */
  readonly body: readonly Uint8Array[] | Stream;
  /** For an answer with the code 101: this function receives the client's connection, and must close it. */
  readonly takeOver?: (client: Duplex) => void;
}

/**
 * Resolves at the end of the answer. If the sink returns a promise, the client is slow: wait for this promise
 * before sending more.
 */
export type Stream = (
  sink: (bytes: Uint8Array) => void | Promise<void>,
  signal: AbortSignal,
) => Promise<void>;

export type HttpHandler = (request: HttpRequest) => Promise<HttpAnswer>;
