/** Reads the answer of another server, with a limit. */
import type { IncomingMessage } from 'node:http';

/** Rejects if the answer is too large or incomplete; the connection is then closed. */
export async function readAnswer(response: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let length = 0;
  for await (const piece of response) {
    length += (piece as Buffer).length;
    if (length > maxBytes) throw new Error(`the answer is longer than ${maxBytes} bytes, which is too large`);
    pieces.push(piece as Buffer);
  }
  return Buffer.concat(pieces);
}
