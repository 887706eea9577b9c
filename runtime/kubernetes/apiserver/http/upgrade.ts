/**
 * Switches an HTTP/1.1 connection to another protocol. The request is handled like any other, and the switch
 * happens only if the answer has the code 101. (RFC 9110, 7.8)
 */
import { type IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { HttpAnswer, HttpHandler, HttpRequest } from './exchange.ts';
import { sendAnswer } from './send-answer.ts';
import { overWebSocket } from './websocket-answer.ts';

/**
 * Answers an upgrade request. Node.js no longer manages the socket of such a request.
 * @param head the bytes that the client has already sent after the request
 */
export async function serveUpgrade(
  incoming: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  { handle, toRequest }: { handle: HttpHandler; toRequest: (signal: AbortSignal) => HttpRequest },
): Promise<void> {
  const gone = new AbortController();
  socket.once('close', () => gone.abort(new Error('the client is gone')));
  socket.on('error', () => socket.destroy());
  if (head.length > 0) socket.unshift(head);
  try {
    const request = toRequest(gone.signal);
    const handled = await handle(request);
    const answer = overWebSocket(handled, request) ?? handled;
    if (answer.takeOver === undefined) await refuse(incoming, socket, answer, gone.signal);
    else {
      socket.write(headOf(answer));
      answer.takeOver(socket);
    }
  } catch {
    socket.destroy();
  }
}

/** Sends an ordinary HTTP answer: the protocol does not change. */
async function refuse(
  incoming: IncomingMessage,
  socket: Duplex,
  answer: HttpAnswer,
  gone: AbortSignal,
): Promise<void> {
  const outgoing = new ServerResponse(incoming);
  outgoing.assignSocket(socket as Parameters<ServerResponse['assignSocket']>[0]);
  outgoing.shouldKeepAlive = false;
  outgoing.once('finish', () => socket.end());
  await sendAnswer(outgoing, answer, gone);
}

function headOf({ code, headers }: HttpAnswer): string {
  const lines = Object.entries(headers).flatMap(([name, value]) =>
    (typeof value === 'string' ? [value] : value).map((one) => `${name}: ${one}`),
  );
  return [`HTTP/1.1 ${code} Switching Protocols`, ...lines, '', ''].join('\r\n');
}

/** Copies data in both directions, as fast as each side reads, until one side closes. */
export function join(one: Duplex, other: Duplex): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.on('error', () => to.destroy());
    from.once('close', () => to.destroy());
    // One side may have closed before this function was called.
    if (from.destroyed) to.destroy();
    else from.pipe(to);
  }
}
