/** Reads the messages of a WebSocket client and answers its pings, with bounded memory. */
import type { Writable } from 'node:stream';
import { pongFrame, type WebSocketMessage, WebSocketReader } from './websocket.ts';

/** Called with each change of the bytes that are held for the client. May throw to refuse them. */
export type Hold = (bytes: number) => void;

/** Returns a function for each chunk from the client. It returns no pings, and throws like the reader. */
export function readMessagesOf(
  client: Writable,
  hold?: Hold,
): (chunk: Buffer) => readonly WebSocketMessage[] {
  const reader = new WebSocketReader();
  let heldBytes = 0;
  let unanswered: Buffer | null = null;
  // A client that does not read gets an answer only to its latest ping. (RFC 6455, 5.5.3)
  const answer = (): void => {
    if (unanswered === null || client.writableNeedDrain) return;
    client.write(pongFrame(unanswered));
    unanswered = null;
  };
  client.on('drain', answer);
  return (chunk) => {
    const messages = reader.read(chunk);
    // Complete messages count until the next chunk, because they wait while their receiver is slow.
    const bytes = messages.reduce(
      (sum, one) => sum + (one.kind === 'data' ? one.bytes.length : 0),
      reader.heldBytes,
    );
    hold?.(bytes - heldBytes);
    heldBytes = bytes;
    for (const message of messages) {
      if (message.kind === 'ping') unanswered = message.bytes;
      answer();
    }
    return messages.filter(({ kind }) => kind !== 'ping');
  };
}
