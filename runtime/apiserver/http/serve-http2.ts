/** Serves the requests of an HTTP/2 connection. `../http2/` implements the protocol. */
import type { TLSSocket } from 'node:tls';
import { Http2Connection } from '../http2/connection.ts';
import type { RequestHead } from '../http2/request-head.ts';
import type { Http2Stream } from '../http2/stream.ts';
import { type ClientConnection, readConnection } from './client-connection.ts';
import { http2Limits } from './connection-limits.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from './exchange.ts';
import { readBody } from './read-body.ts';
import { clientIsGone, sendAnswer } from './send-answer.ts';
import { splitTarget } from './split-target.ts';

export function serveHttp2(socket: TLSSocket, handle: HttpHandler): Http2Connection {
  // (RFC 9113, 9.2.1)
  socket.disableRenegotiation();
  socket.on('error', () => socket.destroy());
  const client = readConnection(socket);
  return new Http2Connection(socket, http2Limits, (stream) => serve(stream, client, handle));
}

/** The handler turns its own errors into answers. So this rejects only if the answer cannot be completed. */
async function serve(stream: Http2Stream, client: ClientConnection, handle: HttpHandler): Promise<void> {
  const gone = new AbortController();
  let answer = refusalOf(stream.head);
  stream.onClose = (isAnswered) => {
    if (!isAnswered || answer === null) gone.abort(clientIsGone);
    // After a complete and successful answer, no work waits for the signal, and aborting it is slow. A stream
    // gets one turn to end by itself, because an answer without a body is complete before its stream begins.
    else if (answer.code >= 400 || typeof answer.body === 'function')
      setImmediate(() => gone.abort(clientIsGone));
  };
  if (answer === null && stream.head.headers.expect !== undefined) stream.writeHead(100, {});
  answer ??= await handle(toRequest(stream, client, gone.signal));
  await sendAnswer(stream, answer, gone.signal);
}

/** (RFC 9110, 9.3.6 and 10.1.1) */
function refusalOf({ method, headers }: RequestHead): HttpAnswer | null {
  if (method === 'CONNECT') return { code: 405, headers: {}, body: [] };
  const isMet = headers.expect === undefined || headers.expect.toLowerCase() === '100-continue';
  return isMet ? null : { code: 417, headers: {}, body: [] };
}

function toRequest({ head, body }: Http2Stream, client: ClientConnection, signal: AbortSignal): HttpRequest {
  const { method, headers, rawHeaders } = head;
  const { path, query, rawQuery } = splitTarget(head.target);
  return {
    method,
    path,
    query,
    rawQuery,
    headers,
    rawHeaders,
    certificates: client.certificates,
    readBody: () => readBody(body, headers, signal),
    openBody: () => (body.isAbsent ? null : body.open()),
    signal,
    remoteAddress: client.remoteAddress,
  };
}
