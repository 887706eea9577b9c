/**
 * gRPC over a unix socket or plain TCP. Loads the gRPC library only at the first call, to save its memory
 * on nodes without containers. Reconnects automatically after a restart of containerd.
 */
import type { Socket } from 'node:net';
import type * as grpc from '@grpc/grpc-js';
import { dateNow, setImmediate } from '../../../base/host/time.ts';
import { CriError, toCriError } from './cri-error.ts';

/** A gRPC method with the codecs of its messages. */
export interface Method<Request, Response> {
  /** `/PACKAGE.SERVICE/METHOD` */
  readonly path: string;
  readonly encode: (request: Request) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => Response;
}

export interface CallOptions {
  /** Default: no limit. */
  readonly limitMilliseconds?: number | null;
  /** Cancels the call. */
  readonly signal?: AbortSignal | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A server that is not trusted, such as a pod. */
export interface TcpServer {
  /** An IP address. */
  readonly host: string;
  readonly port: number;
  readonly maxMessageBytes: number;
}

/** Gets each new connection before its first use, and returns the one that is used. */
export type Reroute = (socket: Socket) => Promise<Socket>;

interface Open {
  readonly library: typeof grpc;
  readonly client: grpc.Client;
}

const channelOptions: grpc.ChannelOptions = {
  // containerd may have been restarted a moment ago, so try again soon.
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  'grpc.max_receive_message_length': 64 * 1024 * 1024,
  // The library would otherwise look at the machine's proxy, even for a unix socket.
  'grpc.enable_http_proxy': 0,
  'grpc.enable_channelz': 0,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.service_config_disable_resolution': 1,
  // The default is the socket's path, which containerd refuses as a host name.
  'grpc.default_authority': 'localhost',
};

export class GrpcSocket {
  readonly #socket: string | TcpServer;
  readonly #server: string;
  readonly #reroute: Reroute | undefined;
  readonly #closed = Promise.withResolvers<void>();
  #open: Promise<Open> | null = null;

  /**
   * @param socket the path of a unix socket, or a TCP server
   * @param server the name of the server in messages
   */
  constructor(socket: string | TcpServer, server = 'containerd', reroute?: Reroute) {
    this.#reroute = reroute;
    this.#server = server;
    this.#socket = socket;
  }

  /** @throws CriError */
  async call<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    options: CallOptions = {},
  ): Promise<Response> {
    const { client, library } = await this.#opened();
    this.#throwIfAborted(method, options);
    return new Promise((resolve, reject) => {
      const call = client.makeUnaryRequest(
        method.path,
        method.encode as (request: Request) => Buffer,
        method.decode,
        request,
        metadataOf(library, options),
        { deadline: deadlineOf(options) },
        (error, response) =>
          error ? reject(toCriError(nameOf(method), error, this.#server)) : resolve(response!),
      );
      cancelWith(options.signal, call);
    });
  }

  /**
   * Sends one request and yields the responses.
   * @throws CriError
   */
  async *responses<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    options: CallOptions = {},
  ): AsyncGenerator<Response, void, undefined> {
    const { client, library } = await this.#opened();
    this.#throwIfAborted(method, options);
    const call = client.makeServerStreamRequest(
      method.path,
      method.encode as (request: Request) => Buffer,
      method.decode,
      request,
      metadataOf(library, options),
      { deadline: deadlineOf(options) },
    );
    cancelWith(options.signal, call);
    try {
      for await (const response of call) yield response as Response;
    } catch (error) {
      throw toCriError(nameOf(method), error, this.#server);
    }
  }

  /** Returns false if containerd does not accept a connection within the time limit. */
  async isConnected(limitMilliseconds: number): Promise<boolean> {
    const { client } = await this.#opened();
    return new Promise((resolve) => {
      client.waitForReady(dateNow() + limitMilliseconds, (error) => resolve(!error));
    });
  }

  close(): void {
    // If the library could not be loaded, each call has already failed with this error.
    void this.#open
      ?.then(({ client }) => client.close())
      .catch(() => {})
      .then(this.#closed.resolve);
  }

  #throwIfAborted(method: { readonly path: string }, { signal }: CallOptions): void {
    if (signal?.aborted) throw new CriError('cancelled', `${this.#server}, ${nameOf(method)}: cancelled`);
  }

  /** The credentials are the only place where the library shows its sockets. */
  #credentials(library: typeof grpc): grpc.ChannelCredentials {
    const credentials = library.credentials.createInsecure();
    const create = credentials._createSecureConnector.bind(credentials);
    credentials._createSecureConnector = (...words) => {
      const connector = create(...words);
      return {
        ...connector,
        connect: async (socket) => {
          // The library closes a connection only if the server cooperates, so each probe of a hung pod would
          // leave one open.
          if (typeof this.#socket !== 'string') void this.#closed.promise.then(() => socket.destroy());
          return connector.connect(this.#reroute === undefined ? socket : await this.#reroute(socket));
        },
      };
    };
    return credentials;
  }

  #opened(): Promise<Open> {
    const [target, options] = channelOf(this.#socket);
    this.#open ??= import('@grpc/grpc-js').then((library) => ({
      library,
      client: new library.Client(target, this.#credentials(library), {
        ...channelOptions,
        ...options,
      }),
    }));
    return this.#open;
  }
}

function channelOf(socket: string | TcpServer): readonly [target: string, options: grpc.ChannelOptions] {
  if (typeof socket === 'string') return [`unix:${socket}`, {}];
  const { host, port, maxMessageBytes } = socket;
  const [scheme, authority] = host.includes(':')
    ? ['ipv6', `[${host}]:${port}`]
    : ['ipv4', `${host}:${port}`];
  return [
    `${scheme}:${authority}`,
    {
      'grpc.default_authority': authority,
      'grpc.max_receive_message_length': maxMessageBytes,
      'grpc.enable_retries': 0,
    },
  ];
}

function metadataOf(library: typeof grpc, { headers }: CallOptions): grpc.Metadata {
  const metadata = new library.Metadata();
  for (const [name, value] of Object.entries(headers ?? {})) metadata.set(name, value);
  return metadata;
}

function deadlineOf({ limitMilliseconds }: CallOptions): number {
  return dateNow() + (limitMilliseconds ?? Number.POSITIVE_INFINITY);
}

function nameOf(method: { readonly path: string }): string {
  return method.path.split('/').at(-1)!;
}

function cancelWith(signal: AbortSignal | undefined, call: { cancel(): void } & NodeJS.EventEmitter): void {
  if (signal === undefined) return;
  // If a call is cancelled within its first microtasks, the library sends it anyway and never ends it.
  const cancel = (): void => void setImmediate(() => call.cancel());
  signal.addEventListener('abort', cancel, { once: true });
  call.once('status', () => signal.removeEventListener('abort', cancel));
}
