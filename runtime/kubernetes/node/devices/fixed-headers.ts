/**
 * Replaces the headers of all requests in an HTTP/2 connection (RFC 9113). Go's gRPC client can send the path
 * of a unix socket as `:authority`, which Node's HTTP/2 server refuses. A server with one method needs none
 * of the client's headers, so they are not decoded.
 */
const prefaceBytes = 24;
const frameHeadBytes = 9;
/** The default of SETTINGS_MAX_FRAME_SIZE. */
const maxPayloadBytes = 16_384;
const frameTypes = { headers: 1, continuation: 9 };
const flags = { endStream: 1, endHeaders: 4 };

/** @param headers names and values, each with fewer than 127 ASCII characters */
export async function* withFixedHeaders(
  input: AsyncIterable<Buffer>,
  headers: Readonly<Record<string, string>>,
): AsyncGenerator<Buffer> {
  // Each header is a literal without indexing (RFC 7541, 6.2.2).
  const literal = (text: string): number[] => [text.length, ...Buffer.from(text)];
  const block = Buffer.from(Object.entries(headers).flatMap((pair) => [0, ...pair.flatMap(literal)]));
  let pending = Buffer.alloc(0);
  let isPreface = true;
  for await (const chunk of input) {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= frameHeadBytes) {
      const size = isPreface ? prefaceBytes : frameHeadBytes + pending.readUIntBE(0, 3);
      if (size > frameHeadBytes + maxPayloadBytes) throw new Error('an HTTP/2 frame is too large');
      if (pending.length < size) break;
      const frame = pending.subarray(0, size);
      const type = isPreface ? null : frame.readUInt8(3);
      pending = pending.subarray(size);
      isPreface = false;
      if (type !== frameTypes.continuation)
        yield type === frameTypes.headers ? withBlock(frame, block) : frame;
    }
  }
}

function withBlock(frame: Buffer, block: Buffer): Buffer {
  const changed = Buffer.concat([frame.subarray(0, frameHeadBytes), block]);
  changed.writeUIntBE(block.length, 0, 3);
  changed.writeUInt8((frame.readUInt8(4) & flags.endStream) | flags.endHeaders, 4);
  return changed;
}
