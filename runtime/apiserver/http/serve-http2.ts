/**
 * Serves the requests of an HTTP/2 connection directly from their streams. This saves the time that Node.js
 * would need to make a request object and a response object for each stream.
 */
import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import { PassThrough } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { type ClientConnection, readConnection } from './client-connection.ts';
import { countRequest, limitSession } from './connection-limits.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from './exchange.ts';
import { readBody } from './read-body.ts';
import { clientIsGone, sendAnswer } from './send-answer.ts';
import { splitTarget } from './split-target.ts';
import { StreamAnswer } from './stream-answer.ts';

interface Received {
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  readonly connection: ClientConnection;
}

export function serveHttp2(session: ServerHttp2Session, handle: HttpHandler): void {
  limitSession(session);
  const connection = readConnection(session.socket as TLSSocket);
  session.on(
    'stream',
    (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _flags: number, rawHeaders: string[] = []) => {
      stream.on('error', ignore);
      const finished = countRequest(session);
      // The handler turns its own errors into answers. An error that arrives here means that the client has
      // disconnected or the stream is broken.
      serve({ stream, headers, rawHeaders, connection }, handle).then(finished, () => {
        stream.destroy();
        finished();
      });
    },
  );
}

function ignore(): void {}

async function serve(received: Received, handle: HttpHandler): Promise<void> {
  const { stream, headers } = received;
  const gone = new AbortController();
  const leave = (): void => gone.abort(clientIsGone);
  stream.on('close', leave);
  const refusal = refusalOf(headers);
  if (refusal === null && headers.expect !== undefined) stream.additionalHeaders({ ':status': 100 });
  const answer = refusal ?? (await handle(toRequest(received, gone.signal)));
  await sendAnswer(new StreamAnswer(stream), answer, gone.signal);
  // After a complete and successful answer, no work waits for the signal, and aborting it is slow.
  if (answer.code < 400 && typeof answer.body !== 'function') stream.off('close', leave);
}

/** (RFC 9110, 9.3.6 and 10.1.1) */
function refusalOf(headers: IncomingHttpHeaders): HttpAnswer | null {
  if (headers[':method'] === 'CONNECT') return { code: 405, headers: {}, body: [] };
  const isMet = headers.expect === undefined || headers.expect.toLowerCase() === '100-continue';
  return isMet ? null : { code: 417, headers: {}, body: [] };
}

function toRequest({ stream, headers, rawHeaders, connection }: Received, signal: AbortSignal): HttpRequest {
  const { path, query, rawQuery } = splitTarget(headers[':path'] ?? '/');
  return {
    method: headers[':method'] ?? 'GET',
    path,
    query,
    rawQuery,
    headers,
    rawHeaders,
    certificates: connection.certificates,
    readBody: () => readBody(stream, headers, signal),
    // The reader gets a stream of its own, because the answer must still be sent if the reader destroys it.
    openBody: () => (stream.endAfterHeaders ? null : stream.pipe(new PassThrough())),
    signal,
    remoteAddress: connection.remoteAddress,
  };
}
