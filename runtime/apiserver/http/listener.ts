/**
 * The HTTPS listener of the API: HTTP/2 and HTTP/1.1 on one port, chosen by ALPN. It accepts every client
 * certificate; `authentication/client-certificate.ts` verifies them. A broken or slow client can block only
 * its own connection.
 */
import type { Server } from 'node:http';
import http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { serverLimits } from './connection-limits.ts';
import type { HttpHandler } from './exchange.ts';
import { type MayUpgrade, serveHttp1 } from './serve-http1.ts';
import { serveHttp2 } from './serve-http2.ts';

export interface ServerCertificate {
  /** PEM. */
  readonly privateKey: string;
  readonly certificate: string;
  /** The CA whose client certificates are requested in the handshake. */
  readonly caCertificate: string;
}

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
    socket.once('close', () => sockets.delete(socket));
    socket.on('error', () => {});
  });
  const sessions = new Set<http2.ServerHttp2Session>();
  server.on('session', (session) => {
    serveHttp2(session, handle);
    sessions.add(session);
    session.once('close', () => sessions.delete(session));
  });
  // A violation of TLS or HTTP/2 closes only the connection on which it occurs.
  server.on('sessionError', () => {});
  server.on('tlsClientError', (_, socket) => socket.destroy());
  serveHttp1(server as unknown as Server, handle, upgrades);
  // Node.js has just added a listener that would also serve each HTTP/2 stream as an HTTP/1.1 request.
  server.removeAllListeners('stream');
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

function contextOf({ privateKey, certificate, caCertificate }: ServerCertificate) {
  return { key: privateKey, cert: certificate, ca: caCertificate };
}
