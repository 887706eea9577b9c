/** The types of the gRPC methods that a server offers. */
import { codec, type Draft, type Message, type MessageName } from './messages.ts';
import { GrpcError, grpcCode } from './status.ts';

/** Names of the request and response messages, for clients that use JSON. */
export interface MethodNames {
  readonly request: MessageName;
  readonly response: MessageName;
}

/** A method with one request and one response. */
export interface UnaryMethod {
  readonly kind: 'unary';
  readonly names: MethodNames;
  readonly decode: (bytes: Uint8Array) => unknown;
  readonly encodeFramed: (message: never) => Uint8Array;
  readonly handle: (request: never) => Promise<unknown>;
}

/**
 * A method with a stream of requests, or with several responses to one request. The call succeeds when
 * `handle` resolves.
 */
export interface StreamMethod {
  readonly kind: 'stream';
  readonly names: MethodNames;
  readonly handle: (call: StreamCall) => Promise<void>;
}

export interface StreamCall {
  /** The client's messages. The next one is read only when the one before has been handled. */
  readonly requests: AsyncIterable<Uint8Array>;
  /**
   * Sends a message. If this returns a promise, wait for it before you send more, because unsent messages
   * fill the memory.
   */
  send(framed: Uint8Array): Promise<void> | undefined;
  /** Aborts when the client disconnects. */
  readonly gone: AbortSignal;
}

export type Methods = ReadonlyMap<string, UnaryMethod | StreamMethod>;

/** A method with its name, such as `KV/Put`. */
export type NamedMethod = readonly [name: string, method: UnaryMethod | StreamMethod];

export type Service = readonly NamedMethod[];

export function unary<Q extends MessageName, R extends MessageName>(
  name: string,
  request: Q,
  response: R,
  handle: (request: Message<Q>) => Promise<Draft<R>>,
): NamedMethod {
  const coding = { decode: codec(request).decode, encodeFramed: codec(response).encodeFramed };
  return [name, { kind: 'unary', names: { request, response }, ...coding, handle }];
}

export function streaming(
  name: string,
  request: MessageName,
  response: MessageName,
  handle: StreamMethod['handle'],
): NamedMethod {
  return [name, { kind: 'stream', names: { request, response }, handle }];
}

export function decodeSafely<T>(decode: (bytes: Uint8Array) => T, bytes: Uint8Array): T {
  try {
    return decode(bytes);
  } catch (error) {
    throw new GrpcError(grpcCode.internal, `the message cannot be read: ${(error as Error).message}`);
  }
}
