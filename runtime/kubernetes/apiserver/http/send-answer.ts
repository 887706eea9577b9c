/** Sends an answer as fast as the client reads it. */
import type { HttpAnswer } from './exchange.ts';
import { pieceBytes, sendBytes, type Writable } from './send-bytes.ts';
import { StreamWriter } from './stream-writer.ts';

/** The reason for all aborted requests. Without a reason, `abort` creates a new error, which is slow. */
export const clientIsGone = new Error('the client is gone');

/** The methods that Node.js's response for HTTP/1.1 and our stream for HTTP/2 share. */
export interface Outgoing extends Writable {
  writeHead(code: number, headers: Record<string, string | string[]>): unknown;
  /** Sends the headers at once. Over HTTP/1.1, they otherwise wait for the first bytes of the body. */
  flushHeaders?(): void;
  end(): unknown;
  end(bytes: Uint8Array): unknown;
}

/**
 * Rejects if the client disconnects before all pieces of a long answer or a stream are written, or if the
 * stream itself fails.
 */
export async function sendAnswer(outgoing: Outgoing, answer: HttpAnswer, gone: AbortSignal): Promise<void> {
  if (gone.aborted) return;
  const { code, headers, body } = answer;
  const fields = headers as Record<string, string | string[]>;
  if (typeof body !== 'function') {
    const length = body.reduce((sum, piece) => sum + piece.length, 0);
    outgoing.writeHead(code, { ...fields, 'content-length': String(length) });
    // Join the pieces unless there are only a few large ones, because each write has a cost.
    const isKept = body.length === 1 || length > body.length * pieceBytes;
    const pieces = isKept ? body : [Buffer.concat(body, length)];
    if (length > pieceBytes) {
      for (const piece of pieces) await sendBytes(outgoing, piece, gone);
      outgoing.end();
    } else outgoing.end(pieces[0] as Uint8Array);
    return;
  }
  outgoing.writeHead(code, fields);
  outgoing.flushHeaders?.();
  const writer = new StreamWriter(outgoing, gone);
  try {
    await body((bytes) => writer.write(bytes), gone);
  } finally {
    // Even a stream that fails sends what it has produced.
    writer.flush();
  }
  await writer.finish();
  outgoing.end();
}
