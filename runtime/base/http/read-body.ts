/** Reads an answer into memory, up to a limit. */
import { IncomingMessage } from 'node:http';

/** Resolves with null, and closes the connection, if the body is longer than `maxBytes`. */
export async function readBody(body: AsyncIterable<Buffer>, maxBytes: number): Promise<Buffer | null> {
  // The length of a 304 is that of the file which was not sent.
  if (
    body instanceof IncomingMessage &&
    body.statusCode !== 304 &&
    Number(body.headers['content-length']) > maxBytes
  ) {
    body.destroy();
    return null;
  }
  const pieces: Buffer[] = [];
  let sizeBytes = 0;
  for await (const piece of body) {
    sizeBytes += piece.length;
    if (sizeBytes > maxBytes) return null;
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}
