/** A test client for the etcd API. It can send any frames and headers, valid or not. */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { createConnection } from 'node:net';
import { codec, type Draft, type Message, type MessageName } from '../etcd/messages.ts';

export interface RawAnswer {
  readonly code: number;
  readonly text: string;
  readonly body: Buffer;
}

const limitMilliseconds = 60_000;

export class RawClient implements Disposable {
  readonly #session: ClientHttp2Session;

  constructor(socket: string) {
    this.#session = connect('http://localhost', { createConnection: () => createConnection(socket) });
    this.#session.on('error', () => {});
  }

  open(path: string, headers: Record<string, string> = {}): ClientHttp2Stream {
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${path}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...headers,
    });
    stream.on('error', () => {});
    return stream;
  }

  /** Sends these bytes and ends the request. */
  send(path: string, bytes: Uint8Array, headers: Record<string, string> = {}): Promise<RawAnswer> {
    const stream = this.open(path, headers);
    const answer = answerOf(stream);
    stream.end(bytes);
    return answer;
  }

  /** Sends a valid request. Rejects with the server's error text if it is refused. */
  async call<Q extends MessageName, R extends MessageName>(
    path: string,
    request: Q,
    response: R,
    message: Draft<Q>,
  ): Promise<Message<R>> {
    const { code, text, body } = await this.send(path, codec(request).encodeFramed(message));
    if (code !== 0) throw Object.assign(new Error(text), { code });
    return codec(response).decode(body.subarray(5));
  }

  /** Opens a stream of messages in both directions. */
  talk<Q extends MessageName, R extends MessageName>(path: string, request: Q, response: R): Talk<Q, R> {
    return new Talk(this.open(path), codec(request).encodeFramed, codec(response).decode);
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }
}

export function answerOf(stream: ClientHttp2Stream): Promise<RawAnswer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let status: Record<string, unknown> = {};
    const timer = setTimeout(() => reject(new Error('no answer within a minute')), limitMilliseconds);
    const note = (headers: Record<string, unknown>): void => {
      if (headers['grpc-status'] !== undefined) status = headers;
    };
    stream.on('response', note);
    stream.on('trailers', note);
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('close', () => {
      clearTimeout(timer);
      const code = Number(status['grpc-status'] ?? -1);
      resolve({
        code,
        text: decodeURIComponent(String(status['grpc-message'] ?? '')),
        body: Buffer.concat(chunks),
      });
    });
  });
}

export class Talk<Q extends MessageName, R extends MessageName> {
  readonly stream: ClientHttp2Stream;
  readonly received: Message<R>[] = [];
  readonly #encode: (message: Draft<Q>) => Uint8Array;

  constructor(
    stream: ClientHttp2Stream,
    encode: (message: Draft<Q>) => Uint8Array,
    decode: (bytes: Uint8Array) => Message<R>,
  ) {
    this.stream = stream;
    this.#encode = encode;
    const chunks: Buffer[] = [];
    let missingBytes = 0;
    stream.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      missingBytes -= chunk.length;
      if (missingBytes > 0) return;
      let rest = Buffer.concat(chunks.splice(0));
      while (rest.length >= 5) {
        const end = 5 + rest.readUInt32BE(1);
        missingBytes = end - rest.length;
        if (missingBytes > 0) break;
        this.received.push(decode(rest.subarray(5, end)));
        rest = rest.subarray(end);
      }
      chunks.push(rest);
    });
  }

  say(message: Draft<Q>): void {
    this.stream.write(this.#encode(message));
  }
}
