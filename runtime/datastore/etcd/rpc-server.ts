/**
 * The server side of gRPC on Node's HTTP/2: it finds the method for a path, reads and writes frames, and ends
 * calls with a status. It is used instead of grpc-js, which takes twice as long. Speed matters here, because
 * this server handles every read and write of etcd clients. All unary requests together may use at most
 * `maxHeldBytes` of memory. An error on one connection does not affect the others.
 */
import type {
  Http2SecureServer,
  Http2Server,
  IncomingHttpHeaders,
  ServerHttp2Session,
  ServerHttp2Stream,
} from 'node:http2';
import { constants } from 'node:http2';
import type { AnswerPlainly } from './http-routes.ts';
import { Outbox, writePieces } from './outbox.ts';
import { servePlainStream } from './plain-http.ts';
import { readMessages } from './rpc-frames.ts';
import { decodeSafely, type Methods, type StreamMethod, type UnaryMethod } from './rpc-methods.ts';
import type { Serving } from './serving-condition.ts';
import { etcdText, GrpcError, grpcCode, toGrpcError } from './status.ts';

/** The largest request that etcd accepts, plus etcd's allowance for the encoding around keys and values. */
const maxMessageBytes = (1536 + 512) * 1024;
/** Memory limit for all unary requests that are arriving or being served. */
const maxHeldBytes = 64 * 1024 * 1024;
/** Responses up to this size are written in one piece, larger ones in several. */
const shortBytes = 64 * 1024;
const frameHeaderBytes = 5;
const responseHeaders = { ':status': 200, 'content-type': 'application/grpc' } as const;
const responseOptions = { waitForTrailers: true } as const;
const okTrailers = { 'grpc-status': '0' } as const;

const alwaysServing: Serving = { obstacle: null, lost: new AbortController().signal };

/**
 * Serves `methods` on a server that does not listen yet. All requests that are not gRPC calls go to
 * `answerPlainly`.
 */
export function serveRpc(
  server: Http2Server | Http2SecureServer,
  methods: Methods,
  answerPlainly: AnswerPlainly,
  serving: Serving = alwaysServing,
): void {
  const memory = { heldBytes: 0 };
  const onStream = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void => {
    // Ignore errors: clients may disconnect at any time.
    stream.on('error', ignore);
    if (!headers['content-type']?.startsWith('application/grpc')) {
      servePlainStream(stream, headers, answerPlainly);
      return;
    }
    const found = methods.get(headers[':path'] ?? '');
    // Set by `clientv3.WithRequireLeader`: the client wants an error if there is no leader, so that it can
    // use another member.
    const needsLeader = headers.hasleader === 'true';
    const refusal =
      refuse(headers, found) ?? (needsLeader && serving.obstacle !== null ? noLeaderError() : null);
    if (refusal !== null || found === undefined) fail(stream, refusal ?? unknownMethodError(headers));
    else if (found.kind === 'unary') serveUnary(stream, found, memory);
    else void serveStream(stream, found, needsLeader ? serving.lost : null);
  };
  const onSession = (session: ServerHttp2Session): void => {
    // Use a large window, so that calls whose messages are not read yet do not block the others.
    session.setLocalWindowSize(maxHeldBytes);
    session.on('error', ignore);
  };
  const either = server as Http2Server;
  either.on('stream', onStream);
  either.on('session', onSession);
  either.on('sessionError', ignore);
}

function ignore(): void {}

function refuse(
  headers: IncomingHttpHeaders,
  found: UnaryMethod | StreamMethod | undefined,
): GrpcError | null {
  if (headers[':method'] !== 'POST')
    return new GrpcError(grpcCode.unimplemented, 'gRPC calls must use the method POST');
  if (found === undefined) return unknownMethodError(headers);
  const encoding = headers['grpc-encoding'];
  if (encoding !== undefined && encoding !== 'identity') {
    return new GrpcError(grpcCode.unimplemented, `requests compressed with ${encoding} are not supported`);
  }
  return null;
}

function noLeaderError(): GrpcError {
  return new GrpcError(grpcCode.unavailable, etcdText.noLeader);
}

function unknownMethodError(headers: IncomingHttpHeaders): GrpcError {
  return new GrpcError(grpcCode.unimplemented, `unknown method ${headers[':path']}`);
}

function serveUnary(stream: ServerHttp2Stream, method: UnaryMethod, memory: { heldBytes: number }): void {
  const chunks: Buffer[] = [];
  let held = 0;
  const release = (): void => {
    memory.heldBytes -= held;
    held = 0;
  };
  stream.on('close', release);
  stream.on('data', (chunk: Buffer) => {
    if (stream.headersSent) return;
    held += chunk.length;
    memory.heldBytes += chunk.length;
    if (held > maxMessageBytes + frameHeaderBytes) {
      fail(stream, new GrpcError(grpcCode.invalidArgument, etcdText.tooLarge));
    } else if (memory.heldBytes > maxHeldBytes) {
      fail(stream, new GrpcError(grpcCode.resourceExhausted, etcdText.tooManyRequests));
    } else {
      chunks.push(chunk);
    }
  });
  stream.on('end', () => {
    if (stream.headersSent) return;
    // Nearly every request arrives in one chunk, and needs no copy.
    const request = chunks.length > 1 ? Buffer.concat(chunks.splice(0)) : (chunks[0] ?? null);
    let answer: Promise<unknown>;
    try {
      answer = method.handle(decodeOne(method, request) as never);
    } catch (error) {
      fail(stream, toGrpcError(error));
      return;
    }
    answer.then(
      (message) => succeed(stream, method, message),
      (error) => fail(stream, toGrpcError(error)),
    );
  });
}

function decodeOne(method: UnaryMethod, framed: Buffer | null): unknown {
  if (framed === null || framed.length < frameHeaderBytes) {
    throw new GrpcError(grpcCode.internal, 'the request ends before its message');
  }
  if (framed[0] !== 0) throw new GrpcError(grpcCode.unimplemented, 'compressed requests are not supported');
  if (framed.readUInt32BE(1) !== framed.length - frameHeaderBytes) {
    throw new GrpcError(grpcCode.internal, 'the length of the request differs from the length in its header');
  }
  return decodeSafely(method.decode, framed.subarray(frameHeaderBytes));
}

function succeed(stream: ServerHttp2Stream, method: UnaryMethod, message: unknown): void {
  if (stream.destroyed || stream.headersSent) return;
  let framed: Uint8Array;
  try {
    framed = method.encodeFramed(message as never);
  } catch (error) {
    fail(stream, toGrpcError(error));
    return;
  }
  stream.respond(responseHeaders, responseOptions);
  stream.on('wantTrailers', () => stream.sendTrailers(okTrailers));
  if (framed.length <= shortBytes) stream.end(framed);
  else void writePieces(stream, framed).then(() => stream.destroyed || stream.end());
}

function statusOf(error: GrpcError): { 'grpc-status': string; 'grpc-message': string } {
  // Escape only the percent sign and characters that are not printable ASCII: some clients, such as grpc-js,
  // do not decode escapes of other characters.
  const message = error.message.replaceAll(/[^ -$&-~]+/gu, encodeURIComponent);
  return { 'grpc-status': String(error.code), 'grpc-message': message };
}

/** Ends a call that has no response yet, and stops receiving the rest of its request. */
function fail(stream: ServerHttp2Stream, error: GrpcError): void {
  if (stream.destroyed || stream.headersSent) return;
  stream.respond({ ...responseHeaders, ...statusOf(error) }, { endStream: true });
  // A reset in the same turn would cancel the headers.
  if (!stream.readableEnded) setImmediate(() => stream.close(constants.NGHTTP2_NO_ERROR));
}

/** @param lost when this signal aborts, the call ends with the error "no leader" */
async function serveStream(
  stream: ServerHttp2Stream,
  method: StreamMethod,
  lost: AbortSignal | null,
): Promise<void> {
  const gone = new AbortController();
  stream.once('close', () => gone.abort());
  const leaderless = Promise.withResolvers<never>();
  const onLost = (): void => leaderless.reject(noLeaderError());
  lost?.addEventListener('abort', onLost, { once: true });
  let status: Record<string, string> = okTrailers;
  stream.respond(responseHeaders, responseOptions);
  stream.on('wantTrailers', () => stream.sendTrailers(status));
  const outbox = new Outbox(stream);
  try {
    const handled = method.handle({
      requests: readMessages(stream, maxMessageBytes),
      send: (framed) => outbox.send(framed),
      gone: gone.signal,
    });
    await (lost === null ? handled : Promise.race([handled, leaderless.promise]));
  } catch (error) {
    status = { ...statusOf(toGrpcError(error)) };
  }
  lost?.removeEventListener('abort', onLost);
  await outbox.emptied();
  if (!stream.destroyed) stream.end();
}
