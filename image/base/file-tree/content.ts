/** Reads the contents of files in a tree. */
import { type FileHandle, open } from 'node:fs/promises';
import type { Content } from './file-tree.ts';

export const pieceBytes = 2 ** 20;
const zeroPiece = Buffer.alloc(pieceBytes);

export function sizeOf(content: Content): number {
  return 'bytes' in content ? content.bytes.length : content.sizeBytes;
}

/** Yields the content in pieces. */
export async function* contentBytes(content: Content): AsyncGenerator<Uint8Array> {
  if ('bytes' in content) {
    yield content.bytes;
    return;
  }
  if (content.sizeBytes === 0) return;
  await using file = await open(content.file);
  let { offset } = content;
  let end = 0;
  for (const { at, sizeBytes } of content.segments ?? [{ at: 0, sizeBytes: content.sizeBytes }]) {
    yield* zeros(at - end);
    const part = { file: content.file, offset, sizeBytes };
    for (let done = 0; done < sizeBytes;) done += yield* readPiece(file, part, done);
    offset += sizeBytes;
    end = at + sizeBytes;
  }
  yield* zeros(content.sizeBytes - end);
}

export function* zeros(count: number): Generator<Uint8Array> {
  for (let left = count; left > 0; left -= pieceBytes) yield zeroPiece.subarray(0, left);
}

async function* readPiece(
  file: FileHandle,
  content: Extract<Content, { file: string }>,
  done: number,
): AsyncGenerator<Uint8Array, number> {
  const length = Math.min(pieceBytes, content.sizeBytes - done);
  const { bytesRead, buffer } = await file.read(Buffer.allocUnsafe(length), 0, length, content.offset + done);
  if (bytesRead === 0) throw new Error(`${content.file} has become shorter while it was read`);
  yield buffer.subarray(0, bytesRead);
  return bytesRead;
}
