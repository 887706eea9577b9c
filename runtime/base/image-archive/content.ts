/**
 * The bytes of a file or of an archive's entry. They are read in pieces, because layers can be very large.
 */
import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';

export interface Content {
  readonly size: number;
  /** Returns fewer bytes at the end. */
  readonly read: (offset: number, length: number) => Buffer;
  /** Set if the bytes lie in a named file in one piece. */
  readonly place?: { readonly file: string; readonly offset: number } | undefined;
}

export async function* piecesOf(
  { size, read }: Content,
  { from = 0, pieceBytes = 256 * 1024 } = {},
): AsyncGenerator<Buffer> {
  for (let offset = from; offset < size; offset += pieceBytes) yield read(offset, pieceBytes);
}

export function contentOfBytes(bytes: Buffer): Content {
  return { size: bytes.length, read: (offset, length) => bytes.subarray(offset, offset + length) };
}

/** Opens the file for each read, so that the caller has nothing to close. */
export function contentOfFile(file: string): Content {
  const read = (offset: number, length: number): Buffer => {
    using stack = new DisposableStack();
    return contentOfOpenFile(stack.adopt(openSync(file, 'r'), closeSync)).read(offset, length);
  };
  return { size: statSync(file).size, read, place: { file, offset: 0 } };
}

export function contentOfOpenFile(descriptor: number): Content {
  const { size } = fstatSync(descriptor);
  const read = (offset: number, length: number): Buffer => {
    const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, size - offset)));
    return bytes.subarray(0, bytes.length && readSync(descriptor, bytes, 0, bytes.length, offset));
  };
  return { size, read };
}
