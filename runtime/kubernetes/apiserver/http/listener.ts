/**
 * The HTTPS listener of the API: HTTP/2 and HTTP/1.1 on one port, chosen by ALPN. It accepts every client
 * certificate; `authentication/client-certificate.ts` verifies them. A broken or slow client can block only
 * its own connection.
 */
import type { X509Certificate } from 'node:crypto';
import type { IncomingMessage, Server } from 'node:http';
import type https from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { createHttpsServer } from '../../../base/host/http.ts';
import { os } from '../../../base/host/system.ts';
import type { Http2Connection } from '../http2/connection.ts';
import { headerBytesOf, requestCost } from '../http2/request-cost.ts';
import { readConnection } from './client-connection.ts';
import { budgetBytesFor, connectionBytes, http1Limits } from './connection-limits.ts';
import type { HttpHandler } from './exchange.ts';
import { type Account, PeerBudget } from './peer-budget.ts';
import { chargeHeldMemory, type MayUpgrade, serveHttp1 } from './serve-http1.ts';
import { serveHttp2 } from './serve-http2.ts';

export interface ServerCertificate {
  /** PEM. */
  readonly privateKey: string;
  readonly certificate: string;
  /** The CA whose client certificates are requested in the handshake. With '', none are requested. */
  readonly caCertificate: string;
}

export interface ListenerOptions {
  readonly address: string;
  /** 0 for any free port. */
  readonly port: number;
  readonly certificate: ServerCertificate;
  readonly handle: HttpHandler;
  readonly upgrades: MayUpgrade;
  /** The memory for all connections together. Default: a share of the machine's memory. */
  readonly budgetBytes?: number;
  /** Called when a connection of this client was closed to stay within the budget. */
  readonly onEvicted?: (address: string) => void;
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
  /** Closes the chosen connections at once, with their running requests. */
  readonly disconnect: (isChosen: (certificates: readonly X509Certificate[]) => boolean) => void;
  /** Accepts no new connections, and closes the existing ones. */
  readonly close: () => Promise<void>;
}

const keepAliveMilliseconds = 30_000;
const handshakeMilliseconds = 10_000;

/** Rejects if the port cannot be opened. */
export async function openListener({
  address,
  port,
  certificate,
  handle,
  upgrades,
  budgetBytes = budgetBytesFor(os.totalmem()),
  onEvicted,
}: ListenerOptions): Promise<Listener> {
  const server = createHttpsServer({
    ...contextOf(certificate),
    ALPNProtocols: ['h2', 'http/1.1'],
    requestCert: certificate.caCertificate !== '',
    rejectUnauthorized: false,
    minVersion: 'TLSv1.2',
    ...http1Limits,
    handshakeTimeout: handshakeMilliseconds,
  });
  serveHttp1(server, handle, upgrades);
  const acceptHttp1 = takeConnectionListeners(server);
  const track = trackHttp1(server);
  const budget = new PeerBudget(budgetBytes, onEvicted);
  /** Includes those in their handshake, which would otherwise keep a closed listener open. */
  const tcpSockets = new Set<Socket>();
  server.on('connection', (socket: Socket) =>
    tcpSockets.add(socket.once('close', () => tcpSockets.delete(socket))),
  );
  // The TCP socket has its own account, so that a connection counts before its handshake ends.
  server.on('connection', (socket) => budget.open(socket).charge(connectionBytes));
  /** Null for HTTP/1.1. */
  const connections = new Map<TLSSocket, Http2Connection | null>();
  server.on('secureConnection', (socket: TLSSocket) => {
    if (socket.destroyed) return;
    // With keep-alive, the operating system detects clients that have vanished.
    socket.setKeepAlive(true, keepAliveMilliseconds);
    socket.once('close', () => connections.delete(socket));
    socket.on('error', () => {});
    const account = budget.open(socket);
    const isHttp2 = socket.alpnProtocol === 'h2';
    connections.set(socket, isHttp2 ? serveHttp2(socket, handle, account) : null);
    if (isHttp2) return;
    chargeHeldMemory(socket, account);
    acceptHttp1(socket);
    track(socket, account);
  });
  // Node.js would treat a failed handshake as an invalid request of HTTP/1.1, and try to answer it.
  server.removeAllListeners('tlsClientError');
  server.on('tlsClientError', (_, socket) => socket.destroy());
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    renew: (next) => server.setSecureContext(contextOf(next)),
    sendAway: () => {
      for (const connection of connections.values()) connection?.close();
      server.closeIdleConnections();
    },
    disconnect: (isChosen) => {
      for (const socket of connections.keys())
        if (isChosen(readConnection(socket).certificates())) socket.destroy();
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of [...connections.keys(), ...tcpSockets]) socket.destroy();
      }),
  };
}

/** Stops the server from reading each connection as HTTP/1.1. Returns a function that does so for one. */
function takeConnectionListeners(server: https.Server): (socket: TLSSocket) => void {
  const listeners = server.listeners('secureConnection');
  server.removeAllListeners('secureConnection');
  return (socket) => {
    for (const listener of listeners) listener.call(server, socket);
  };
}

function contextOf({ privateKey, certificate, caCertificate }: ServerCertificate) {
  return { key: privateKey, cert: certificate, ca: caCertificate };
}

interface Tracked {
  readonly account: Account;
  readonly onData: (piece: Buffer) => void;
  latest: IncomingMessage | null;
  /** The bytes that have arrived since the end of the latest request. */
  headBytes: number;
  /** The cost of the last answered request. */
  answeredBytes: number;
}

/** Returns a function to call with each connection, after the server has accepted it. */
function trackHttp1(server: Server): (socket: Duplex, account: Account) => void {
  const connections = new WeakMap<Duplex, Tracked>();
  server.prependListener('request', (incoming, outgoing) => {
    const tracked = connections.get(incoming.socket) as Tracked;
    const cost = chargeRequest(tracked, incoming);
    outgoing.once('close', () => {
      // An idle connection still refers to its last request, so give back the request before it.
      tracked.account.charge(-tracked.answeredBytes);
      tracked.answeredBytes = cost;
    });
  });
  server.prependListener('upgrade', (incoming, socket) => {
    const tracked = connections.get(incoming.socket) as Tracked;
    socket.off('data', tracked.onData);
    chargeRequest(tracked, incoming);
  });
  return (socket, account) => {
    const onData = ({ length }: Buffer): void => {
      if (tracked.latest?.complete === false) return;
      tracked.headBytes += length;
      account.charge(length);
    };
    const tracked: Tracked = { account, onData, latest: null, headBytes: 0, answeredBytes: 0 };
    connections.set(socket, tracked);
    socket.prependListener('data', onData);
  };
}

function chargeRequest(tracked: Tracked, incoming: IncomingMessage): number {
  const cost = requestCost(headerBytesOf(incoming.rawHeaders) + (incoming.url?.length ?? 0));
  tracked.account.charge(cost - tracked.headBytes);
  tracked.headBytes = 0;
  tracked.latest = incoming;
  return cost;
}
