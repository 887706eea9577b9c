/**
 * Requests that are answered by a stream, or that change their connection to another protocol, such as
 * `pods/log` and `pods/exec`. The request must already be authorized.
 */
import type { HttpAnswer, HttpRequest } from '../http/exchange.ts';
import { readRequest } from '../request/request-info.ts';
import { admitConnection } from './admit.ts';
import { type SpecialRequest, specialName } from './special.ts';

/** @throws ApiError */
export type ConnectionHandler = (asked: SpecialRequest, request: HttpRequest) => Promise<HttpAnswer>;

/** The keys have the form of `SpecialHandlers`. */
export type ConnectionHandlers = Readonly<Record<string, ConnectionHandler>>;

/** Returns a handler that lets policies refuse the connection before `connect` is called. */
export function admitted(connect: ConnectionHandler): ConnectionHandler {
  return async (asked, request) => {
    await admitConnection(asked);
    return await connect(asked, request);
  };
}

/** Whether a request for this path may change its connection to another protocol. */
export function mayUpgrade(handlers: ConnectionHandlers, path: string): boolean {
  const info = readRequest('GET', path, new URLSearchParams());
  return info?.kind === 'resource' && handlers[specialName(info)] !== undefined;
}

/** The buffers of one direction, when its receiver has stopped reading. */
const directionBytes = 192 * 1024;

/**
 * Charges the buffers that a handler will need to the client's connection.
 * @throws ApiError (429)
 */
export function holdBuffers({ hold, upgrade, method }: HttpRequest): void {
  hold?.(upgrade === undefined && method === 'GET' ? directionBytes : 2 * directionBytes);
}
