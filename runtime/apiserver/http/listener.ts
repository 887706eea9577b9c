/**
 * The HTTPS listener of the API: HTTP/2 and HTTP/1.1 on one port, chosen by ALPN. It accepts every client
 * certificate; `authentication/client-certificate.ts` verifies them. A broken or slow client can block only
 * its own connection.
 */
import type { X509Certificate } from 'node:crypto';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import http2, { type Http2ServerRequest, type Http2ServerResponse } from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { countRequest, limitSession, serverLimits } from './connection-limits.ts';
import type { HttpHandler, HttpRequest } from './exchange.ts';
import { readBody } from './read-body.ts';
import { sendAnswer } from './send-answer.ts';
import { StreamAnswer } from './stream-answer.ts';
import { serveUpgrade } from './upgrade.ts';

export interface ServerCertificate {
  /** PEM. */
  readonly privateKey: string;
  readonly certificate: string;
  /** The CA whose client certificates are requested in the handshake. */
  readonly caCertificate: string;
}

/** Whether the connection of a GET request may change to another protocol, such as `websocket`. */
export type MayUpgrade = (path: string, query: URLSearchParams, protocol: string) => boolean;

export interface ListenerOptions {
  readonly address: string;
  /** 0 for any free port. */
  readonly port: number;
  readonly certificate: ServerCertificate;
  readonly handle: HttpHandler;
  readonly upgrades: MayUpgrade;
}

export interface Listener {
  readonly port: number;
  /** Uses this certificate for new connections. */
  readonly renew: (certificate: ServerCertificate) => void;
  /**
   * Closes idle HTTP/1.1 connections at once, and each HTTP/2 connection after its running requests. When the
   * clients connect again, a load balancer can send them to another node.
   */
  readonly sendAway: () => void;
  /** Accepts no new connections, and closes the existing ones. */
  readonly close: () => Promise<void>;
}

type Incoming = IncomingMessage | Http2ServerRequest;
type Outgoing = ServerResponse | Http2ServerResponse;

const keepAliveMilliseconds = 30_000;
const handshakeMilliseconds = 10_000;

/** Rejects if the port cannot be opened. */
export async function openListener({
  address,
  port,
  certificate,
  handle,
  upgrades,
}: ListenerOptions): Promise<Listener> {
  const server = http2.createSecureServer({
    ...contextOf(certificate),
    allowHTTP1: true,
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: 'TLSv1.2',
    ...serverLimits,
    handshakeTimeout: handshakeMilliseconds,
  });
  const sockets = new Set<TLSSocket>();
  server.on('secureConnection', (socket: TLSSocket) => {
    sockets.add(socket);
    // With keep-alive, the operating system detects clients that have vanished.
    socket.setKeepAlive(true, keepAliveMilliseconds);
    if (socket.alpnProtocol !== 'h2') readChain(socket);
    socket.once('close', () => sockets.delete(socket));
    socket.on('error', () => {});
  });
  const sessions = new Set<http2.ServerHttp2Session>();
  server.on('session', (session) => {
    limitSession(session);
    readChain(session.socket as TLSSocket);
    sessions.add(session);
    session.once('close', () => sessions.delete(session));
  });
  // A violation of TLS or HTTP/2 closes only the connection on which it occurs.
  server.on('sessionError', () => {});
  server.on('tlsClientError', (_, socket) => socket.destroy());
  server.on('clientError', refuseNonsense);
  server.on('request', (incoming: Incoming, outgoing: Outgoing) => {
    void serve(incoming, outgoing, handle);
  });
  upgrading(server, handle, upgrades);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    renew: (next) => server.setSecureContext(contextOf(next)),
    sendAway: () => {
      for (const session of sessions) session.close();
      (server as unknown as Server).closeIdleConnections();
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
}

/**
 * Handles requests to change the protocol of a connection. If `upgrades` returns false, the request is
 * answered normally, and its Upgrade header is ignored. An upgrade request with a body is also answered
 * normally, because Node.js would not read the body. Such requests come from clients that offer an upgrade to
 * HTTP/2.
 */
function upgrading(server: http2.Http2SecureServer, handle: HttpHandler, upgrades: MayUpgrade): void {
  const shouldUpgradeCallback = (incoming: IncomingMessage): boolean => {
    const [path = '', query = ''] = (incoming.url ?? '').split(/\?(.*)/s);
    const protocol = (incoming.headers.upgrade ?? '').toLowerCase();
    return !hasBody(incoming) && upgrades(path, new URLSearchParams(query), protocol);
  };
  Object.assign(server, { shouldUpgradeCallback });
  server.on('upgrade', (incoming: IncomingMessage, socket: Duplex, head: Buffer) => {
    const { upgrade } = incoming.headers;
    const request = (signal: AbortSignal): HttpRequest => ({ ...toRequest(incoming, signal), upgrade });
    void serveUpgrade(incoming, socket, head, { handle, toRequest: request });
  });
}

function contextOf({ privateKey, certificate, caCertificate }: ServerCertificate) {
  return { key: privateKey, cert: certificate, ca: caCertificate };
}

const badRequest =
  'HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n400 Bad Request';

/** The latest HTTP/1.1 answer of each connection, which may be finished already. */
const unanswered = new WeakMap<Duplex, Outgoing>();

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

const clientIsGone = new Error('the client is gone');

async function serve(incoming: Incoming, outgoing: Outgoing, handle: HttpHandler): Promise<void> {
  const gone = new AbortController();
  // Pass the same error for all requests: without an argument, `abort` creates a new error, which is slow.
  outgoing.once('close', () => gone.abort(clientIsGone));
  incoming.on('error', () => {});
  outgoing.on('error', () => {});
  if (!('stream' in incoming)) unanswered.set(incoming.socket, outgoing);
  const finished = countRequest('stream' in incoming ? incoming.stream.session : undefined);
  try {
    const answer = await handle(toRequest(incoming, gone.signal));
    await sendAnswer(
      'stream' in outgoing ? new StreamAnswer(outgoing.stream) : outgoing,
      answer,
      gone.signal,
    );
  } catch {
    // The handler turns its own errors into answers. An error that arrives here means that the client has
    // disconnected or the stream is broken.
    outgoing.destroy();
  } finally {
    finished();
  }
}

function toRequest(incoming: Incoming, signal: AbortSignal): HttpRequest {
  const url = incoming.url ?? '/';
  const at = url.indexOf('?');
  const rawQuery = at < 0 ? '' : url.slice(at + 1);
  return {
    method: incoming.method ?? 'GET',
    path: at < 0 ? url : url.slice(0, at),
    query: new URLSearchParams(rawQuery),
    rawQuery,
    headers: incoming.headers,
    rawHeaders: incoming.rawHeaders,
    certificates: certificatesOf(incoming),
    readBody: () => readBody(incoming, signal),
    openBody: () => (hasBody(incoming) ? incoming : null),
    signal,
    remoteAddress: incoming.socket.remoteAddress,
  };
}

function hasBody(incoming: Incoming): boolean {
  if ('stream' in incoming) return !incoming.stream.endAfterHeaders;
  const { 'content-length': length = '0', 'transfer-encoding': encoding } = incoming.headers;
  return length !== '0' || encoding !== undefined;
}

/** At most this many certificates of a client's chain are read. The others are ignored. */
const maxCertificates = 8;

/**
 * The certificate chains by connection. Each chain is read as soon as its connection opens, because the
 * client may already be gone when the chain is needed.
 */
const chains = new WeakMap<object, readonly X509Certificate[]>();

function readChain(socket: TLSSocket): void {
  const chain: X509Certificate[] = [];
  let next = socket.getPeerX509Certificate?.();
  while (next !== undefined && chain.length < maxCertificates) {
    chain.push(next);
    const { issuerCertificate } = next;
    next = issuerCertificate?.fingerprint256 === next.fingerprint256 ? undefined : issuerCertificate;
  }
  chains.set(socket, chain);
}

const nobody: readonly X509Certificate[] = [];

function certificatesOf(incoming: Incoming): () => readonly X509Certificate[] {
  // The key in `chains` is the socket of the HTTP/2 session. That is a different object from the `socket` of
  // an HTTP/2 request.
  const socket = 'stream' in incoming ? incoming.stream.session?.socket : incoming.socket;
  const chain = (socket && chains.get(socket)) ?? nobody;
  return () => chain;
}
