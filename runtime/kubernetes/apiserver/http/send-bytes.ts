/** Writes bytes only as fast as the client reads them. */

/** A long answer is written in pieces of this size, so that the answers of a connection take turns. */
export const pieceBytes = 64 * 1024;

export interface Writable {
  write(bytes: Uint8Array): boolean;
  once(event: 'drain', listener: () => void): unknown;
  off(event: 'drain', listener: () => void): unknown;
}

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
