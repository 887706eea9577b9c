/** Reads and writes WebSocket frames on the server side (RFC 6455). Pure. */

import { createHash } from 'node:crypto';
import { GrowingBuffer } from './growing-buffer.ts';

/** The kinds of frames. A message is one text or binary frame, which continuation frames may follow. */
const opcode = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;

export type WebSocketMessage =
  | { readonly kind: 'data'; readonly bytes: Buffer }
  | { readonly kind: 'ping'; readonly bytes: Buffer }
  | { readonly kind: 'close' };

/**
 * Larger messages are refused. Real clients stay far below this limit: they send terminal input, or files in
 * pieces of 32 KiB.
 */
const maxMessageBytes = 4 * 1024 * 1024;
/** (RFC 6455, 5.5) */
const maxControlBytes = 125;
const normalClosure = 1000;
const keySuffix = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';

/** The value of `Sec-WebSocket-Accept` for a client's key. */
export function acceptKey(key: string): string {
  return createHash('sha1').update(`${key}${keySuffix}`).digest('base64');
}

/** Finds the messages in the bytes that a client sends. */
export class WebSocketReader {
  readonly #rest = new GrowingBuffer();
  readonly #message = new GrowingBuffer();

  /** The memory of the incomplete frame and the incomplete message. */
  get heldBytes(): number {
    return this.#rest.capacity + this.#message.capacity;
  }

  /** @throws Error if the client breaks the protocol, or sends a message that is too large */
  read(chunk: Buffer): readonly WebSocketMessage[] {
    this.#rest.append(chunk);
    const bytes = this.#rest.peek();
    const messages: WebSocketMessage[] = [];
    let at = 0;
    for (let frame = readFrame(bytes); frame !== null; frame = readFrame(bytes.subarray(at))) {
      at += frame.end;
      const message = this.#take(frame);
      if (message !== null) messages.push(message);
    }
    // Copy the rest, so that it does not keep the frames before it in memory.
    if (at > 0) this.#rest.append(Buffer.from(this.#rest.take().subarray(at)));
    return messages;
  }

  /** Returns null if the message is not complete, or needs no reaction. */
  #take({ kind, isLast, bytes }: Frame): WebSocketMessage | null {
    if (kind === opcode.close) return { kind: 'close' };
    if (kind === opcode.ping) return { kind: 'ping', bytes };
    if (kind === opcode.pong) return null;
    this.#message.append(bytes);
    if (this.#message.length > maxMessageBytes)
      throw new Error(`a WebSocket message has more than ${maxMessageBytes} bytes`);
    if (!isLast) return null;
    return { kind: 'data', bytes: this.#message.take() };
  }
}

interface Frame {
  readonly kind: number;
  readonly isLast: boolean;
  readonly bytes: Buffer;
  /** Where the next frame begins. */
  readonly end: number;
}

/** Returns null if the frame is not complete. */
function readFrame(buffer: Buffer): Frame | null {
  if (buffer.length < 2) return null;
  const short = buffer[1]! & 0x7f;
  const lengthBytes = short === 126 ? 2 : short === 127 ? 8 : 0;
  const maskAt = 2 + lengthBytes;
  if (buffer.length < maskAt + 4) return null;
  if ((buffer[1]! & 0x80) === 0) throw new Error('a client must mask its WebSocket frames');
  const length =
    lengthBytes === 0
      ? short
      : lengthBytes === 2
        ? buffer.readUInt16BE(2)
        : Number(buffer.readBigUInt64BE(2));
  if (length > maxMessageBytes) throw new Error(`a WebSocket frame has more than ${maxMessageBytes} bytes`);
  if ((buffer[0]! & 0x0f) >= opcode.close && length > maxControlBytes)
    throw new Error(`a WebSocket control frame has more than ${maxControlBytes} bytes`);
  const start = maskAt + 4;
  if (buffer.length < start + length) return null;
  const bytes = unmask(buffer.subarray(maskAt, start + length));
  return { kind: buffer[0]! & 0x0f, isLast: (buffer[0]! & 0x80) !== 0, bytes, end: start + length };
}

/** Takes the mask and the payload. Works on four bytes at a time, in a copy that Node aligns. */
function unmask(masked: Buffer): Buffer {
  const count = Math.ceil(masked.length / 4);
  const bytes = Buffer.allocUnsafe(4 * count);
  bytes.set(masked);
  const words = new Int32Array(bytes.buffer, bytes.byteOffset, count);
  const mask = words[0]!;
  for (let index = 1; index < count; index += 1) words[index]! ^= mask;
  return bytes.subarray(4, masked.length);
}

export function dataFrame(...parts: readonly Uint8Array[]): Buffer {
  return frame(opcode.binary, parts);
}

/** @param parts UTF-8 text */
export function textFrame(...parts: readonly Uint8Array[]): Buffer {
  return frame(opcode.text, parts);
}

export function pongFrame(bytes: Uint8Array): Buffer {
  return frame(opcode.pong, [bytes]);
}

/** Creates the last frame of a connection that ends without an error. */
export function closeFrame(): Buffer {
  const code = Buffer.alloc(2);
  code.writeUInt16BE(normalClosure);
  return frame(opcode.close, [code]);
}

function frame(kind: number, parts: readonly Uint8Array[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const header = Buffer.alloc(length < 126 ? 2 : length < 65_536 ? 4 : 10);
  header[0] = 0x80 | kind;
  if (length < 126) header[1] = length;
  else if (length < 65_536) {
    header[1] = 126;
    header.writeUInt16BE(length, 2);
  } else {
    header[1] = 127;
    header.writeBigUInt64BE(BigInt(length), 2);
  }
  return Buffer.concat([header, ...parts]);
}
