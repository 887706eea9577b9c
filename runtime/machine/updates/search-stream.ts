/** Searches a kernel image while it is unpacked. Copies of its frames would take a small machine's memory. */

const windowBytes = 32 * 1024;
/** A longer match is missed if it crosses the border of two windows. */
const maxMatchLength = 1024;

/** Returns the first match in the bytes, read as Latin-1, and then stops reading. */
export async function searchStream(
  stream: AsyncIterable<Uint8Array>,
  pattern: RegExp,
): Promise<string | null> {
  for await (const text of windowsOf(stream)) {
    const match = pattern.exec(text);
    if (match !== null) return match[0];
  }
  return null;
}

/** Returns the different matches of a global pattern in all of the bytes. */
export async function collectMatches(stream: AsyncIterable<Uint8Array>, pattern: RegExp): Promise<string[]> {
  const found = new Set<string>();
  for await (const text of windowsOf(stream)) for (const [match] of text.matchAll(pattern)) found.add(match);
  return [...found];
}

async function* windowsOf(stream: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let recent = '';
  for await (const piece of stream) {
    const bytes = Buffer.from(piece.buffer, piece.byteOffset, piece.length);
    for (let start = 0; start < bytes.length; start += windowBytes) {
      recent = recent.slice(-maxMatchLength) + bytes.toString('latin1', start, start + windowBytes);
      yield recent;
    }
  }
}
