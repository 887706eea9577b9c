/** Serves `http-routes.ts` over HTTP/1.1 and over HTTP/2 streams that are not gRPC calls. */
import { createServer, type Server } from 'node:http';
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import type { AnswerPlainly, PlainAnswer } from './http-routes.ts';

/** Creates an HTTP/1.1 server that does not listen: another server passes connections to it. */
export function plainServer(answer: AnswerPlainly): Server {
  return createServer({ keepAliveTimeout: 90_000 }, (incoming, outgoing) => {
    const gone = new AbortController();
    outgoing.once('close', () => gone.abort());
    const { method = 'GET', url = '/' } = incoming;
    answer({ method, url, body: incoming, gone: gone.signal })
      .then((found) => {
        outgoing.writeHead(found.status, { 'content-type': found.mediaType });
        outgoing.flushHeaders();
        return write(outgoing, found);
      })
      .catch(() => outgoing.destroy());
  });
}

export function servePlainStream(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  answer: AnswerPlainly,
): void {
  const gone = new AbortController();
  stream.once('close', () => gone.abort());
  const { ':method': method = 'GET', ':path': url = '/' } = headers;
  answer({ method: String(method), url: String(url), body: stream, gone: gone.signal })
    .then((found) => {
      if (stream.destroyed) return;
      stream.respond({ ':status': found.status, 'content-type': found.mediaType });
      return write(stream, found);
    })
    .catch(() => stream.destroy());
}

async function write(target: Writable, { body }: PlainAnswer): Promise<void> {
  if (typeof body === 'string') {
    target.end(body);
    return;
  }
  await body((line) => {
    if (target.destroyed || target.write(line)) return undefined;
    return new Promise<void>((resolve) => {
      target.once('drain', resolve);
      target.once('close', resolve);
    });
  });
  target.end();
}

const http2Preface = 'PRI * HTTP/2.0';
const patienceMilliseconds = 10_000;

/** Distinguishes HTTP/1.1 from HTTP/2 on a connection without TLS, by its first bytes. */
export function tellApart(socket: Socket, take: (isHttp2: boolean) => void): void {
  const timer = setTimeout(() => socket.destroy(), patienceMilliseconds);
  socket.once('close', () => clearTimeout(timer));
  socket.on('error', () => socket.destroy());
  const look = (): void => {
    const first = socket.read() as Buffer | null;
    if (first === null) {
      socket.once('readable', look);
      return;
    }
    clearTimeout(timer);
    socket.unshift(first);
    const known = first.subarray(0, http2Preface.length).toString('latin1');
    take(http2Preface.startsWith(known));
  };
  look();
}
