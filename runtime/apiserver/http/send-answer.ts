/** Sends an answer as fast as the client reads it. */
import type { HttpAnswer } from './exchange.ts';

/** The reason for all aborted requests. Without a reason, `abort` creates a new error, which is slow. */
export const clientIsGone = new Error('the client is gone');

/**
 * The methods that the HTTP/1.1 and HTTP/2 responses of Node.js share. Node.js has no common type for them.
 */
export interface Outgoing {
  writeHead(code: number, headers: Record<string, string | string[]>): unknown;
  /**
   * Sends the headers at once. Over HTTP/1.1, Node.js otherwise sends them together with the first bytes of
   * the body. Optional, because the type of HTTP/2 responses does not declare this method.
   */
  flushHeaders?(): void;
  write(bytes: Uint8Array): boolean;
  end(): unknown;
  end(bytes: Uint8Array): unknown;
  once(event: 'drain', listener: () => void): unknown;
  off(event: 'drain', listener: () => void): unknown;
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
  await body((bytes) => sendBytes(outgoing, bytes, gone), gone);
  outgoing.end();
}

/**
 * A long answer is written in pieces of this size, only as fast as the client reads. Unsent data must stay
 * small, because Node.js refuses new requests on a connection that has too much unsent data.
 */
const pieceBytes = 64 * 1024;

type Writable = Pick<Outgoing, 'write' | 'once' | 'off'>;

/** If the client is slow, returns a promise that resolves when more can be sent. */
export function sendBytes(outgoing: Writable, bytes: Uint8Array, gone: AbortSignal): void | Promise<void> {
  return bytes.length <= pieceBytes ? writePiece(outgoing, bytes, gone) : writePieces(outgoing, bytes, gone);
}

async function writePieces(outgoing: Writable, bytes: Uint8Array, gone: AbortSignal): Promise<void> {
  for (let at = 0; at < bytes.length; at += pieceBytes)
    await writePiece(outgoing, bytes.subarray(at, at + pieceBytes), gone);
}

function writePiece(outgoing: Writable, bytes: Uint8Array, gone: AbortSignal): void | Promise<void> {
  if (gone.aborted) throw new Error('the client is gone');
  if (outgoing.write(bytes)) return;
  return new Promise((resolve, reject) => {
    const drained = (): void => {
      gone.removeEventListener('abort', left);
      resolve();
    };
    const left = (): void => {
      outgoing.off('drain', drained);
      reject(new Error('the client is gone'));
    };
    outgoing.once('drain', drained);
    gone.addEventListener('abort', left, { once: true });
  });
}
