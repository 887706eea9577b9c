/**
 * Sends a stream, such as a watch or a log, as WebSocket messages. Browsers use WebSocket for streams,
 * because on some platforms they cannot read a stream with an ordinary request.
 * (k8s.io/apiserver/pkg/endpoints/handlers: HandleWS; k8s.io/apimachinery/pkg/util/httpstream/wsstream)
 */

import type { IncomingHttpHeaders } from 'node:http';
import type { Duplex } from 'node:stream';
import { acceptKey, closeFrame, dataFrame, textFrame } from '../../../base/encoding/websocket.ts';
import { readMessagesOf } from '../../../base/encoding/websocket-peer.ts';
import { protocolsWithoutToken } from '../authentication/bearer-token.ts';
import { readHeaders } from '../authentication/headers.ts';
import type { HttpAnswer, HttpRequest, Stream } from './exchange.ts';
import { sendBytes } from './send-bytes.ts';

/** With this protocol, the messages of a log are Base64 text. */
const base64Protocol = 'base64.binary.k8s.io';
/**
 * Each protobuf event of a watch begins with a length prefix of this many bytes. The prefix is removed,
 * because a WebSocket message has a length of its own.
 */
const lengthBytes = 4;

/** Whether the client wants to change the connection to the WebSocket protocol. */
export function wantsWebSocket({ upgrade = '' }: IncomingHttpHeaders): boolean {
  return upgrade.toLowerCase() === 'websocket';
}

/** Returns the same answer as WebSocket messages, or null if the answer is not a stream. */
export function overWebSocket(
  answer: HttpAnswer,
  { headers, rawHeaders, hold }: HttpRequest,
): HttpAnswer | null {
  const { code, body } = answer;
  const key = headers['sec-websocket-key'];
  if (code !== 200 || typeof body !== 'function' || !wantsWebSocket(headers) || key === undefined)
    return null;
  const [protocol] = protocolsWithoutToken(readHeaders(rawHeaders));
  const frameOf = framesFor(String(answer.headers['content-type'] ?? ''), protocol);
  return {
    code: 101,
    headers: {
      upgrade: 'websocket',
      connection: 'Upgrade',
      'sec-websocket-accept': acceptKey(key),
      // Browsers close the connection if the server chooses none of the protocols that they offer.
      ...(protocol === undefined ? {} : { 'sec-websocket-protocol': protocol }),
    },
    body: [],
    takeOver: (client) => void sendMessages(client, body, frameOf, hold),
  };
}

function framesFor(mediaType: string, protocol: string | undefined): (bytes: Uint8Array) => Uint8Array {
  if (mediaType.startsWith('application/vnd.kubernetes.protobuf'))
    return (bytes) => dataFrame(bytes.subarray(lengthBytes));
  if (!mediaType.startsWith('text/plain')) return textFrame;
  if (protocol !== base64Protocol) return dataFrame;
  return (bytes) => textFrame(Buffer.from(Buffer.from(bytes).toString('base64')));
}

async function sendMessages(
  client: Duplex,
  body: Stream,
  frameOf: (bytes: Uint8Array) => Uint8Array,
  hold: HttpRequest['hold'],
): Promise<void> {
  const over = new AbortController();
  const end = (): void => over.abort();
  const read = readMessagesOf(client, hold);
  client.once('close', end);
  client.on('data', (chunk: Buffer) => {
    try {
      if (read(chunk).some(({ kind }) => kind === 'close')) end();
    } catch {
      client.destroy();
    }
  });
  try {
    await body((bytes) => sendBytes(client, frameOf(bytes), over.signal), over.signal);
  } catch {
    // Disconnect without a close frame, so that the client knows that the stream is incomplete.
    if (!over.signal.aborted) client.destroy();
  }
  client.end(closeFrame());
}
