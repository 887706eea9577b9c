/**
 * Frames on a byte stream: a u32 big-endian length, then that many bytes. The length is checked before the
 * frame's bytes are collected, so that an unauthenticated peer cannot fill our memory.
 */
import type { Duplex } from 'node:stream';

/** The limit for members. It is larger than any message of a replica. */
export const memberFrameLimitBytes = 16 * 1024 * 1024;
/** The limit for machines that are not members. */
export const strangerFrameLimitBytes = 64 * 1024;

const lengthBytes = 4;

/** The peer has sent a frame above the size limit. Only its connection is closed. */
export class FrameError extends Error {
  override readonly name = 'FrameError';
}

export interface FrameHandlers {
  readonly onFrame: (frame: Uint8Array) => void;
  /**
   * Called exactly once, after the stream has ended with or without an error. The stream is destroyed by
   * then.
   */
  readonly onEnd: (error: Error | null) => void;
}

/** Reads frames from a stream until it ends or sends an invalid frame. */
export function readFrames(stream: Duplex, limitBytes: number, handlers: FrameHandlers): void {
  let chunks: Buffer[] = [];
  let buffered = 0;
  let ended = false;
  const end = (error: Error | null): void => {
    if (ended) return;
    ended = true;
    chunks = [];
    stream.destroy();
    handlers.onEnd(error);
  };
  const takeFrames = (): void => {
    let buffer = Buffer.concat(chunks, buffered);
    while (!ended && buffer.length >= lengthBytes) {
      const length = buffer.readUInt32BE(0);
      if (length > limitBytes) {
        end(new FrameError(`a frame of ${length} bytes; at most ${limitBytes} are accepted`));
        return;
      }
      if (buffer.length < lengthBytes + length) break;
      handlers.onFrame(buffer.subarray(lengthBytes, lengthBytes + length));
      buffer = buffer.subarray(lengthBytes + length);
    }
    chunks = buffer.length > 0 ? [buffer] : [];
    buffered = buffer.length;
  };
  stream.on('data', (chunk: Buffer) => {
    if (ended) return;
    chunks.push(chunk);
    buffered += chunk.length;
    if (buffered >= neededBytes(chunks, buffered, limitBytes)) takeFrames();
  });
  stream.on('error', (error: Error) => end(error));
  stream.on('close', () => end(null));
}

/** Writes one frame. Returns false if the stream's buffer is full: wait for `drain`. */
export function writeFrame(stream: Duplex, frame: Uint8Array): boolean {
  return writeFrames(stream, [frame]);
}

/** Writes several frames with one write, because each write to an encrypted stream has a high fixed cost. */
export function writeFrames(stream: Duplex, frames: readonly Uint8Array[]): boolean {
  const size = frames.reduce((sum, frame) => sum + lengthBytes + frame.length, 0);
  const whole = Buffer.allocUnsafe(size);
  let offset = 0;
  for (const frame of frames) {
    whole.writeUInt32BE(frame.length, offset);
    whole.set(frame, offset + lengthBytes);
    offset += lengthBytes + frame.length;
  }
  return stream.write(whole);
}

/**
 * The number of bytes to wait for before parsing again, so that the pieces of a large frame are joined only
 * once. A frame above the limit is not waited for, so that it is refused at once.
 */
function neededBytes(chunks: readonly Buffer[], buffered: number, limitBytes: number): number {
  const first = chunks[0];
  if (!first || first.length < lengthBytes) return buffered;
  const length = first.readUInt32BE(0);
  return length > limitBytes ? 0 : lengthBytes + length;
}
