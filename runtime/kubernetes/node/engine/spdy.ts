/**
 * A minimal SPDY 3.1 client for containerd's stream server. Only the client opens streams. Priorities and
 * flow control are not implemented. (github.com/moby/spdystream) Pure.
 */

const version = 0x8003;
const controlType = { openStream: 1, resetStream: 3, ping: 6 } as const;
const lastFrameFlag = 1;
const headerBytes = 8;

export type SpdyFrame =
  | { readonly kind: 'data'; readonly stream: number; readonly bytes: Buffer }
  /** The receiver must send this frame back. */
  | { readonly kind: 'ping'; readonly frame: Buffer };

/** Finds the frames in the bytes that the server sends. */
export class SpdyReader {
  #rest: Buffer = Buffer.alloc(0);

  /** Returns the complete frames, except those that a client can ignore. */
  read(chunk: Buffer): readonly SpdyFrame[] {
    // Copy only the bytes that complete the begun frame.
    const missing =
      this.#rest.length < headerBytes
        ? chunk.length
        : headerBytes + this.#rest.readUIntBE(5, 3) - this.#rest.length;
    if (missing >= chunk.length) return this.#append(chunk);
    return [...this.#append(chunk.subarray(0, missing)), ...this.#append(chunk.subarray(missing))];
  }

  #append(chunk: Buffer): readonly SpdyFrame[] {
    this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const frames: SpdyFrame[] = [];
    while (this.#rest.length >= headerBytes) {
      const end = headerBytes + this.#rest.readUIntBE(5, 3);
      if (this.#rest.length < end) break;
      const frame = this.#rest.subarray(0, end);
      this.#rest = this.#rest.subarray(end);
      const isControl = (frame[0]! & 0x80) !== 0;
      if (!isControl) {
        if (end > headerBytes) {
          frames.push({ kind: 'data', stream: frame.readUInt32BE(0), bytes: frame.subarray(headerBytes) });
        }
      } else if (frame.readUInt16BE(2) === controlType.ping) frames.push({ kind: 'ping', frame });
    }
    return frames;
  }
}

/** @param isLast whether the client ends its side of the stream with this frame */
export function spdyData(stream: number, bytes: Uint8Array, isLast = false): Buffer {
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32BE(stream);
  header[4] = isLast ? lastFrameFlag : 0;
  header.writeUIntBE(bytes.length, 5, 3);
  return Buffer.concat([header, bytes]);
}

/**
 * Returns the frames that open the streams 1, 3, 5 and so on, one for each set of headers. The names of the
 * headers must be in lower case. Call this only once for a connection, because all its headers must be in one
 * zlib stream.
 */
export function openSpdyStreams(all: readonly Readonly<Record<string, string>>[]): Buffer {
  const frames = all.map((headers, index) => {
    const block = headerBlock(headers, index === 0);
    const frame = Buffer.alloc(headerBytes + 10);
    frame.writeUInt16BE(version, 0);
    frame.writeUInt16BE(controlType.openStream, 2);
    frame.writeUIntBE(10 + block.length, 5, 3);
    frame.writeUInt32BE(spdyStream(index), headerBytes);
    return Buffer.concat([frame, block]);
  });
  return Buffer.concat(frames);
}

/** Returns the number of the stream that `openSpdyStreams` opens for the headers with this index. */
export function spdyStream(index: number): number {
  return 2 * index + 1;
}

/** Encodes headers in the format of zlib, but without compression: as a stored block and an empty block. */
function headerBlock(headers: Readonly<Record<string, string>>, isFirst: boolean): Buffer {
  const texts = Object.entries(headers).flat();
  const content = Buffer.concat([number(texts.length / 2), ...texts.flatMap(withLength)]);
  const block = Buffer.alloc(5);
  block.writeUInt16LE(content.length, 1);
  block.writeUInt16LE(content.length ^ 0xffff, 3);
  const start = isFirst ? [0x78, 0x01] : [];
  return Buffer.concat([Buffer.from(start), block, content, Buffer.from([0, 0, 0, 0xff, 0xff])]);
}

function withLength(text: string): Buffer[] {
  const bytes = Buffer.from(text);
  return [number(bytes.length), bytes];
}

function number(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
