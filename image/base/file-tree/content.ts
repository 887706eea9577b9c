/** Reads the contents of files in a tree. */
import { readSync } from 'node:fs';
import { openScoped } from '../../../runtime/base/files/scoped-file.ts';
import type { Content } from './file-tree.ts';

export const pieceBytes = 2 ** 20;
const zeroPiece = Buffer.alloc(pieceBytes);
const spareBuffers: Buffer[] = [];

type Allocate = (minBytes: number) => Buffer;

export function sizeOf(content: Content): number {
  return 'bytes' in content ? content.bytes.length : content.sizeBytes;
}

/** Yields the content in pieces. It reads synchronously, which is several times faster for small files. */
export function contentBytes(content: Content): AsyncGenerator<Uint8Array> {
  return readContent(content, (length) => Buffer.allocUnsafe(length));
}

/** Like `contentBytes`, but a piece is valid only until the next is requested. This spares the collector. */
export async function* passingBytes(content: Content): AsyncGenerator<Uint8Array> {
  const buffer = spareBuffers.pop() ?? Buffer.allocUnsafe(pieceBytes);
  try {
    yield* readContent(content, () => buffer);
  } finally {
    spareBuffers.push(buffer);
  }
}

async function* readContent(content: Content, allocate: Allocate): AsyncGenerator<Uint8Array> {
  if ('bytes' in content) {
    yield content.bytes;
    return;
  }
  if (content.sizeBytes === 0) return;
  using file = openScoped(content.file, 'r');
  let { offset } = content;
  let end = 0;
  for (const { at, sizeBytes } of content.segments ?? [{ at: 0, sizeBytes: content.sizeBytes }]) {
    yield* zeros(at - end);
    const part = { file: content.file, offset, sizeBytes };
    for (let done = 0; done < sizeBytes;) done += yield* readPiece(file.descriptor, part, done, allocate);
    offset += sizeBytes;
    end = at + sizeBytes;
  }
  yield* zeros(content.sizeBytes - end);
}

export function* zeros(count: number): Generator<Uint8Array> {
  for (let left = count; left > 0; left -= pieceBytes) yield zeroPiece.subarray(0, left);
}

function* readPiece(
  descriptor: number,
  content: Extract<Content, { file: string }>,
  done: number,
  allocate: Allocate,
): Generator<Uint8Array, number> {
  const length = Math.min(pieceBytes, content.sizeBytes - done);
  const buffer = allocate(length);
  const bytesRead = readSync(descriptor, buffer, 0, length, content.offset + done);
  if (bytesRead === 0) throw new Error(`${content.file} has become shorter while it was read`);
  yield buffer.subarray(0, bytesRead);
  return bytesRead;
}
