/**
 * Calls to an etcd cluster. There is one connection for each endpoint, and one endpoint is in use at a time;
 * if it fails, the next one is used. A call is retried only if the caller marks it as repeatable, or if it is
 * certain that etcd did not carry it out.
 */
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import * as grpc from '@grpc/grpc-js';
import { pause, type StoreClock } from '../clock.ts';
import { OutcomeUnknownError } from '../commands-in-flight.ts';
import { StoreError } from '../store.ts';
import { type Codec, codec, type Draft, type Message, type MessageName } from './messages.ts';
import { etcdText, grpcCode, toStoreError } from './status.ts';

export interface EtcdTlsFiles {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

export interface EtcdClientOptions {
  /** `http://HOST:PORT`; with `tls`: `https://HOST:PORT`. */
  readonly endpoints: readonly string[];
  readonly tls?: EtcdTlsFiles | undefined;
  readonly clock: StoreClock;
  /**
   * Time limit of a call. Default: 8 s for a read. For a write, 8 s to find an endpoint, then 60 s for its
   * response.
   */
  readonly limitMilliseconds?: number;
}

/** A method's full name, and its request and response types. */
export interface Method<Q extends MessageName, R extends MessageName> {
  readonly path: string;
  readonly request: Codec<Q>;
  readonly response: Codec<R>;
}

export function method<Q extends MessageName, R extends MessageName>(
  path: string,
  request: Q,
  response: R,
): Method<Q, R> {
  return { path: `/etcdserverpb.${path}`, request: codec(request), response: codec(response) };
}

export type EtcdStream<Q extends MessageName, R extends MessageName> = grpc.ClientDuplexStream<
  Draft<Q>,
  Message<R>
>;

const defaultLimitMilliseconds = 8_000;
/** An endpoint that does not accept the connection within this time is skipped. */
const connectMilliseconds = 1_500;
/**
 * Time limit of a write that was sent to an endpoint. Requests to the Kubernetes API have the same time
 * limit.
 */
const writeMilliseconds = 60_000;
/** Time limit of one attempt of a repeatable call. */
const attemptMilliseconds = 3_000;
const pauseMilliseconds = 100;
/**
 * Pause before the next endpoint is tried. Without this pause, the loop would keep a processor busy while
 * every endpoint refuses the connection.
 */
const turnMilliseconds = 20;

const channelOptions: grpc.ChannelOptions = {
  // etcd closes connections that send keepalive pings more often than every five seconds.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 3_000,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  'grpc.max_receive_message_length': -1,
  'grpc.max_send_message_length': -1,
  'grpc.enable_channelz': 0,
  // Give each store its own connections, so that closing one store does not affect the others.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.service_config_disable_resolution': 1,
};

export class EtcdClient {
  readonly #options: EtcdClientOptions;
  readonly #clients: readonly grpc.Client[];
  #current = 0;
  #closed = false;

  constructor(options: EtcdClientOptions) {
    this.#options = options;
    if (options.endpoints.length === 0) {
      throw new StoreError(
        'invalid',
        'datastore.etcd.endpoints is empty: name at least one endpoint of the etcd cluster',
      );
    }
    this.#clients = options.endpoints.map((endpoint) => clientOf(endpoint, options.tls));
  }

  /**
   * Sends one request and returns its response.
   * @param repeatable true if the request may reach etcd twice without harm. It is then sent again if its
   * response is lost.
   */
  async call<Q extends MessageName, R extends MessageName>(
    to: Method<Q, R>,
    request: Draft<Q>,
    repeatable: boolean,
  ): Promise<Message<R>> {
    const { clock } = this.#options;
    const deadline = clock.now() + (this.#options.limitMilliseconds ?? defaultLimitMilliseconds);
    for (;;) {
      const client = await this.connected(deadline);
      const left = deadline - clock.now();
      try {
        const writeLimit = this.#options.limitMilliseconds ?? writeMilliseconds;
        const milliseconds = repeatable ? Math.min(left, attemptMilliseconds) : writeLimit;
        return await unary(client, to, request, milliseconds);
      } catch (error) {
        const failure = error as grpc.ServiceError;
        const storeError = toStoreError(failure.code, failure.details ?? failure.message);
        if (storeError.code !== 'unavailable') throw storeError;
        this.#giveUp(client);
        if (!repeatable && !wasNotSent(failure)) throw lostAnswerError(storeError);
        if (this.#closed || clock.now() + pauseMilliseconds > deadline) throw storeError;
      }
      await pause(clock, pauseMilliseconds);
    }
  }

  /**
   * Opens a stream on an endpoint that answers. The stream ends with its connection; the caller must open a
   * new one.
   */
  async stream<Q extends MessageName, R extends MessageName>(to: Method<Q, R>): Promise<EtcdStream<Q, R>> {
    const deadline =
      this.#options.clock.now() + (this.#options.limitMilliseconds ?? defaultLimitMilliseconds);
    const client = await this.connected(deadline);
    // With this header, a member that has lost its leader ends the stream, and the caller's next stream uses
    // another member.
    const metadata = new grpc.Metadata();
    metadata.set('hasleader', 'true');
    const stream = client.makeBidiStreamRequest(
      to.path,
      to.request.encode as (message: Draft<Q>) => Buffer,
      to.response.decode,
      metadata,
    );
    stream.on('error', (error: grpc.ServiceError) => {
      if (error.code === grpcCode.unavailable) this.#giveUp(client);
    });
    return stream;
  }

  /**
   * Waits until the current endpoint is connected, and returns its client. If that fails, returns the client
   * of the next endpoint that connects.
   */
  async connected(deadline: number): Promise<grpc.Client> {
    for (;;) {
      const client = this.#clients[this.#current]!;
      if (this.#closed) throw new StoreError('unavailable', 'the store is closed');
      if (client.getChannel().getConnectivityState(true) === grpc.connectivityState.READY) return client;
      const left = deadline - this.#options.clock.now();
      if (left <= 0) {
        throw new StoreError(
          'unavailable',
          `no etcd endpoint answers: ${this.#options.endpoints.join(', ')}`,
        );
      }
      if (await becomesReady(client, Math.min(left, connectMilliseconds))) return client;
      this.#giveUp(client);
      await pause(this.#options.clock, turnMilliseconds);
    }
  }

  /** Switches to the next endpoint, unless another call has already switched. */
  #giveUp(client: grpc.Client): void {
    if (this.#clients[this.#current] === client) this.#current = (this.#current + 1) % this.#clients.length;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
    for (const client of this.#clients) client.close();
  }
}

/** Returns false as soon as the endpoint refuses the connection, or after the time limit. */
async function becomesReady(client: grpc.Client, milliseconds: number): Promise<boolean> {
  const channel = client.getChannel();
  const deadline = Date.now() + milliseconds;
  for (;;) {
    const state = channel.getConnectivityState(true);
    if (state === grpc.connectivityState.READY) return true;
    if (state === grpc.connectivityState.TRANSIENT_FAILURE) return false;
    const changed = await new Promise<boolean>((resolve) => {
      channel.watchConnectivityState(state, deadline, (error) => resolve(!error));
    });
    if (!changed) return false;
  }
}

function unary<Q extends MessageName, R extends MessageName>(
  client: grpc.Client,
  to: Method<Q, R>,
  request: Draft<Q>,
  milliseconds: number,
): Promise<Message<R>> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      to.path,
      to.request.encode as (message: Draft<Q>) => Buffer,
      to.response.decode,
      request,
      { deadline: Date.now() + milliseconds },
      (error, response) => (error ? reject(error) : resolve(response!)),
    );
  });
}

/** The error for a lost response to a request that must not be sent twice. */
function lostAnswerError({ message }: StoreError): StoreError {
  return new OutcomeUnknownError(
    `the response from etcd was lost (${message}): before you repeat the request, check whether etcd has carried it out`,
  );
}

/**
 * True if gRPC gave up before it had a connection, or if the member refused the request because it has no
 * leader.
 */
function wasNotSent(error: grpc.ServiceError): boolean {
  return (
    error.code === grpcCode.unavailable &&
    (/^No connection established|^Name resolution failed/.test(error.details) ||
      error.details === etcdText.noLeader)
  );
}

function clientOf(endpoint: string, tls: EtcdTlsFiles | undefined): grpc.Client {
  const target = endpoint.replace(/^https?:\/\//, '');
  if (tls === undefined) return new grpc.Client(target, grpc.credentials.createInsecure(), channelOptions);
  const host = target.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  const [ca, key, certificate] = [tls.ca, tls.key, tls.certificate].map((file) => readFileSync(file));
  const credentials = grpc.credentials.createSsl(ca, key, certificate, {
    checkServerIdentity: (_, shown) => checkServerIdentity(host, shown),
  });
  // grpc-js would send an address as the server's name, which Node refuses.
  const name = isIP(host) ? { 'grpc.ssl_target_name_override': 'etcd' } : {};
  return new grpc.Client(target, credentials, { ...channelOptions, ...name });
}
