/** Serves the requests of HTTP/1.1 connections, including those that change the connection's protocol. */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { type ClientConnection, readConnection } from './client-connection.ts';
import type { HttpHandler, HttpRequest } from './exchange.ts';
import { heldMemory, type RequestMemory } from './held-memory.ts';
import type { Account } from './peer-budget.ts';
import { readBody, sourceOf } from './read-body.ts';
import { clientIsGone, sendAnswer } from './send-answer.ts';
import { splitTarget } from './split-target.ts';
import { serveUpgrade } from './upgrade.ts';

/** Whether the connection of a GET request may change to another protocol, such as `websocket`. */
export type MayUpgrade = (path: string, query: URLSearchParams, protocol: string) => boolean;

const connections = new WeakMap<Duplex, ClientConnection>();
const memories = new WeakMap<Duplex, () => RequestMemory>();

/** Charges what the requests of a connection hold to this account. */
export function chargeHeldMemory(socket: Duplex, account: Account): void {
  memories.set(socket, heldMemory(account));
}

export function serveHttp1(server: Server, handle: HttpHandler, upgrades: MayUpgrade): void {
  server.on('secureConnection', (socket: TLSSocket) => connections.set(socket, readConnection(socket)));
  server.on('clientError', refuseNonsense);
  server.on('request', (incoming, outgoing) => void serve(incoming, outgoing, handle));
  upgrading(server, handle, upgrades);
}

/**
 * Handles requests to change the protocol of a connection. If `upgrades` returns false, the request is
 * answered normally, and its Upgrade header is ignored. An upgrade request with a body is also answered
 * normally, because Node.js would not read the body. Such requests come from clients that offer an upgrade to
 * HTTP/2.
 */
function upgrading(server: Server, handle: HttpHandler, upgrades: MayUpgrade): void {
  const shouldUpgradeCallback = (incoming: IncomingMessage): boolean => {
    const { path, query } = splitTarget(incoming.url ?? '');
    const protocol = (incoming.headers.upgrade ?? '').toLowerCase();
    return !hasBody(incoming) && upgrades(path, query, protocol);
  };
  Object.assign(server, { shouldUpgradeCallback });
  server.on('upgrade', (incoming: IncomingMessage, socket: Duplex, head: Buffer) => {
    const { upgrade } = incoming.headers;
    const request = (signal: AbortSignal): HttpRequest => ({ ...toRequest(incoming, signal), upgrade });
    void serveUpgrade(incoming, socket, head, { handle, toRequest: request });
  });
}

const badRequest =
  'HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n400 Bad Request';

/** The latest HTTP/1.1 answer of each connection, which may be finished already. */
const unanswered = new WeakMap<Duplex, ServerResponse>();

/**
 * Refuses data that is not an HTTP/1.1 request. The data may be the body of the previous request, sent
 * without its length. In that case the previous request is answered first, as kube-apiserver does.
 */
function refuseNonsense(_: Error, socket: Duplex): void {
  const refuse = (): void => {
    if (socket.writable) socket.end(badRequest);
    else socket.destroy();
  };
  const before = unanswered.get(socket);
  if (before === undefined || before.writableFinished) refuse();
  else before.once('finish', refuse);
}

async function serve(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  handle: HttpHandler,
): Promise<void> {
  const gone = new AbortController();
  outgoing.once('close', () => gone.abort(clientIsGone));
  incoming.on('error', () => {});
  outgoing.on('error', () => {});
  unanswered.set(incoming.socket, outgoing);
  try {
    await sendAnswer(outgoing, await handle(toRequest(incoming, gone.signal)), gone.signal);
  } catch {
    // The handler turns its own errors into answers. An error that arrives here means that the client has
    // disconnected.
    outgoing.destroy();
  }
}

function toRequest(incoming: IncomingMessage, signal: AbortSignal): HttpRequest {
  const { path, query, rawQuery } = splitTarget(incoming.url ?? '/');
  const connection = connections.get(incoming.socket);
  const memory = memories.get(incoming.socket)?.();
  return {
    method: incoming.method ?? 'GET',
    path,
    query,
    rawQuery,
    headers: incoming.headers,
    rawHeaders: incoming.rawHeaders,
    certificates: connection?.certificates ?? (() => []),
    readBody: () => readBody(sourceOf(incoming), incoming.headers, signal),
    openBody: () => (hasBody(incoming) ? incoming : null),
    hold: (bytes) => {
      if (memory === undefined || signal.aborted) return;
      // The signal is aborted at the end of every request. It keeps the same listener only once.
      signal.addEventListener('abort', memory.release);
      memory.hold(bytes);
    },
    signal,
    remoteAddress: connection?.remoteAddress,
  };
}

function hasBody({ headers }: IncomingMessage): boolean {
  const { 'content-length': length = '0', 'transfer-encoding': encoding } = headers;
  return length !== '0' || encoding !== undefined;
}
