/**
 * Serves the etcd v3 API of any store: on a unix socket for processes that may open it, and optionally on a
 * TLS port for clients with a certificate. `etcdctl` and an unmodified kube-apiserver work with it.
 */

import { once } from 'node:events';
import { chmod, mkdir, readFile, rm } from 'node:fs/promises';
import {
  createSecureServer,
  createServer,
  type Http2SecureServer,
  type Http2Server,
  type ServerHttp2Session,
} from 'node:http2';
import {
  connect,
  createServer as createSocketServer,
  type Socket,
  type Server as SocketServer,
} from 'node:net';
import path from 'node:path';
import { type Cancel, realClock, type StoreClock } from '../clock.ts';
import type { Store } from '../store.ts';
import { type ClientUrls, clusterServices } from './cluster-services.ts';
import type { EtcdTlsFiles } from './etcd-client.ts';
import { readFirstFrames } from './first-frames.ts';
import { HeaderSource } from './header.ts';
import { plainRoutes } from './http-routes.ts';
import { kvService } from './kv-service.ts';
import { leaseService } from './lease-service.ts';
import { maintenanceService } from './maintenance-service.ts';
import { plainServer, tellApart } from './plain-http.ts';
import type { Methods } from './rpc-methods.ts';
import { serveRpc } from './rpc-server.ts';
import type { Serving } from './serving-condition.ts';
import { watchService } from './watch-service.ts';

export interface EtcdServerOptions {
  readonly store: Store;
  readonly socket: string;
  readonly port?: number | undefined;
  /** The address on which the port listens. Default: all addresses. */
  readonly address?: string | undefined;
  /** Required with `port`: the CA for client certificates, and our own certificate and key. */
  readonly tls?: EtcdTlsFiles | undefined;
  readonly clock?: StoreClock;
  /**
   * Tells whether there is a leader. Without one, calls that require a leader (`hasleader`) are ended.
   * Default: such calls are never ended.
   */
  readonly serving?: Serving | undefined;
}

export interface EtcdServer {
  /** The number of the TLS port, or null if there is none. */
  readonly port: number | null;
  close(): Promise<void>;
}

const serverOptions = {
  settings: { maxConcurrentStreams: 4_096, initialWindowSize: 256 * 1024 },
  // Memory limit of one connection in megabytes. Node refuses new calls above this limit, so the limit must
  // exceed the memory that flow-control windows and unsent responses can use.
  maxSessionMemory: 2_000,
  // Cancelled gRPC calls reset their streams. Node's default limits would disconnect clients that cancel many
  // watches.
  streamResetBurst: 1_000_000,
  streamResetRate: 1_000_000,
  maxSessionRejectedStreams: 10_000,
  unknownProtocolTimeout: 10_000,
} as const;
const maxConnections = 1_024;
/**
 * Interval between pings. A connection is closed if its last ping is still unanswered when the next ping is
 * due.
 */
const pingMilliseconds = 30_000;

/** Opens the socket and the port. Resolves when both accept connections. */
export async function startEtcdServer(options: EtcdServerOptions): Promise<EtcdServer> {
  const clock = options.clock ?? realClock;
  const methods = methodsOf(options.store, clock, localUrls(options));
  const local = openLocal(options, methods);
  await openSocket(local, options.socket);
  let remote: Listener | null = null;
  try {
    if (options.port !== undefined)
      remote = await openPort(options, methodsOf(options.store, clock, remoteUrls(options)));
  } catch (error) {
    await local.close();
    throw error;
  }
  return {
    port: remote?.port ?? null,
    async close() {
      await Promise.all([local.close(), remote?.close()]);
      await rm(options.socket, { force: true });
    },
  };
}

/**
 * URLs for clients on this machine. A unix socket is listed only for this member, because the other members'
 * sockets are on other machines.
 */
function localUrls(options: EtcdServerOptions): ClientUrls {
  const remote = remoteUrls(options);
  return (member, isSelf) => [...(isSelf ? [`unix://${options.socket}`] : []), ...remote(member, isSelf)];
}

/** All members have the same configuration, so they serve the API on the same port as this one. */
function remoteUrls({ port, address }: EtcdServerOptions): ClientUrls {
  if (port === undefined) return () => [];
  const isAny = address === undefined || address === '::' || address === '0.0.0.0';
  return (member, isSelf) => {
    const own = address?.includes(':') ? `[${address}]` : address;
    const host = isSelf && !isAny ? own : member.address.replace(/:\d+$/, '');
    return [`https://${host}:${port}`];
  };
}

/**
 * Serves HTTP/1.1 and HTTP/2 on one socket. Without TLS, only the first bytes of a connection tell which of
 * the two it uses.
 */
function openLocal(options: EtcdServerOptions, methods: Methods): Listener {
  const http2 = createServer(serverOptions);
  const plain = plainServer(plainRoutes(options.store, methods));
  const outer = createSocketServer((socket) =>
    tellApart(socket, (isHttp2) => {
      if (isHttp2) void readFirstFrames(socket).then(() => http2.emit('connection', socket));
      else plain.emit('connection', socket);
    }),
  );
  return new Listener({ outer, http2 }, methods, options);
}

function methodsOf(store: Store, clock: StoreClock, clientUrls: ClientUrls): Methods {
  const headers = new HeaderSource(store, clock);
  // Ask now, so that even the first responses contain the ids of the cluster and the member.
  headers.refresh().catch(() => {});
  const services = [
    ...kvService(store, headers),
    ...watchService(store, headers, clock),
    ...leaseService(store, headers),
    ...clusterServices(headers, clientUrls),
    ...maintenanceService(store, headers),
  ];
  return new Map(services.map(([name, method]) => [`/etcdserverpb.${name}`, method]));
}

/** The kernel's limit for the path of a unix socket, without the zero byte at its end. */
const maxSocketBytes = 107;

async function openSocket(listener: Listener, socket: string): Promise<void> {
  if (Buffer.byteLength(socket) > maxSocketBytes) {
    throw new Error(
      `the socket's name has more than ${maxSocketBytes} bytes: choose a shorter datastore.etcdApi.socket than ${socket}`,
    );
  }
  await mkdir(path.dirname(socket), { recursive: true, mode: 0o700 });
  if (await answers(socket)) {
    throw new Error(
      `${socket} is in use by another process: stop it, or name another socket in datastore.etcdApi.socket`,
    );
  }
  await rm(socket, { force: true });
  await listener.listen({ path: socket });
  await chmod(socket, 0o600);
}

/** Whether a process serves the socket. A socket that a killed process left behind refuses connections. */
function answers(socket: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect(socket);
    probe.on('connect', () => {
      probe.destroy();
      resolve(true);
    });
    probe.on('error', () => resolve(false));
  });
}

async function openPort(options: EtcdServerOptions, methods: Methods): Promise<Listener> {
  const { tls } = options;
  if (tls === undefined) {
    throw new Error(
      'datastore.etcdApi.port needs datastore.etcdApi.tls: the port is for clients with a certificate only',
    );
  }
  const server = createSecureServer({
    ...serverOptions,
    ca: await readFile(tls.ca),
    cert: await readFile(tls.certificate),
    key: await readFile(tls.key),
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: 'TLSv1.2',
    ALPNCallback: ({ protocols }) => ['h2', 'http/1.1'].find((one) => protocols.includes(one)),
  });
  const plain = plainServer(plainRoutes(options.store, methods));
  server.on('unknownProtocol', (socket) => plain.emit('connection', socket));
  const listener = new Listener({ outer: server, http2: server }, methods, options);
  await listener.listen({
    port: options.port!,
    ...(options.address === undefined ? {} : { host: options.address }),
  });
  return listener;
}

/** A server with its connections. Closing it also closes the connections. */
class Listener {
  readonly #server: SocketServer;
  readonly #sessions = new Set<ServerHttp2Session>();
  /** All connections, including those without an HTTP/2 session. */
  readonly #connections = new Set<Socket>();
  readonly #clock: StoreClock;
  #stopPings: Cancel = () => {};

  constructor(
    { outer, http2 }: { readonly outer: SocketServer; readonly http2: Http2Server | Http2SecureServer },
    methods: Methods,
    { store, clock = realClock, serving }: EtcdServerOptions,
  ) {
    this.#server = outer;
    this.#clock = clock;
    outer.maxConnections = maxConnections;
    serveRpc(http2, methods, plainRoutes(store, methods), serving);
    outer.on('connection', (connection: Socket) => {
      this.#connections.add(connection);
      connection.on('close', () => this.#connections.delete(connection));
    });
    (http2 as Http2Server).on('session', (session) => {
      this.#sessions.add(session);
      session.on('close', () => this.#sessions.delete(session));
    });
  }

  async listen(where: { path: string } | { port: number; host?: string }): Promise<void> {
    await once(this.#server.listen(where), 'listening');
    const silent = new WeakSet<ServerHttp2Session>();
    this.#stopPings = this.#clock.every(pingMilliseconds, () => {
      for (const session of this.#sessions) ping(session, silent);
    });
  }

  get port(): number | null {
    const address = this.#server.address();
    return address !== null && typeof address === 'object' ? address.port : null;
  }

  async close(): Promise<void> {
    this.#stopPings();
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const session of this.#sessions) session.destroy();
    for (const connection of this.#connections) connection.destroy();
    await closed;
  }
}

function ping(session: ServerHttp2Session, silent: WeakSet<ServerHttp2Session>): void {
  if (session.destroyed) return;
  if (silent.has(session)) {
    session.destroy();
    return;
  }
  silent.add(session);
  session.ping((error) => {
    if (error === null) silent.delete(session);
  });
}
