/** Serves the requests of an HTTP/2 connection. `../http2/` implements the protocol. */

import type { TLSSocket } from 'node:tls';
import { setImmediate } from '../../../base/host/time.ts';
import { Http2Connection } from '../http2/connection.ts';
import { Http2Error } from '../http2/frames.ts';
import type { RequestHead } from '../http2/request-head.ts';
import type { Http2Stream } from '../http2/stream.ts';
import { type ClientConnection, readConnection } from './client-connection.ts';
import { http2Limits } from './connection-limits.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from './exchange.ts';
import { heldMemory, type RequestMemory } from './held-memory.ts';
import type { Account } from './peer-budget.ts';
import { readBody } from './read-body.ts';
import { clientIsGone, sendAnswer } from './send-answer.ts';
import { splitTarget } from './split-target.ts';

/** HTTP/2 needs an ephemeral key and an AEAD cipher, as all of TLS 1.3 has. (RFC 9113, 9.2.2) */
const allowedCipher = /^TLS_((EC)?DHE_\w+_WITH_)?((AES|ARIA)_\d+_[GC]CM|CHACHA20)/;

export function serveHttp2(socket: TLSSocket, handle: HttpHandler, account: Account): Http2Connection {
  // (RFC 9113, 9.2.1)
  socket.disableRenegotiation();
  socket.on('error', () => socket.destroy());
  const client = readConnection(socket);
  const openMemory = heldMemory(account);
  const connection = new Http2Connection(
    socket,
    http2Limits,
    (stream) => serve(stream, client, handle, openMemory()),
    account,
  );
  const cipher = socket.getCipher().standardName;
  if (!allowedCipher.test(cipher))
    connection.fail(
      new Http2Error('inadequateSecurity', `HTTP/2 forbids ${cipher}. Use AES-GCM or HTTP/1.1`),
    );
  return connection;
}

/** The handler turns its own errors into answers. So this rejects only if the answer cannot be completed. */
async function serve(
  stream: Http2Stream,
  client: ClientConnection,
  handle: HttpHandler,
  memory: RequestMemory,
): Promise<void> {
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
  try {
    answer ??= await handle(toRequest(stream, client, gone.signal, memory));
    // The reader of a stream may pause for long, as in `kubectl logs | less`.
    if (typeof answer.body !== 'function') stream.limitStalls();
    await sendAnswer(stream, answer, gone.signal);
  } finally {
    memory.release();
  }
}

/** (RFC 9110, 9.3.6 and 10.1.1) */
function refusalOf({ method, headers }: RequestHead): HttpAnswer | null {
  if (method === 'CONNECT') return { code: 405, headers: {}, body: [] };
  const isMet = headers.expect === undefined || headers.expect.toLowerCase() === '100-continue';
  return isMet ? null : { code: 417, headers: {}, body: [] };
}

function toRequest(
  { head, body }: Http2Stream,
  client: ClientConnection,
  signal: AbortSignal,
  { hold }: RequestMemory,
): HttpRequest {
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
    hold,
    signal,
    remoteAddress: client.remoteAddress,
  };
}
