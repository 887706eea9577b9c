/** Splits a client's bytes into frames, and checks the size and stream of each. (RFC 9113, 4 and 6) */
import {
  type Frame,
  frameFlags,
  frameHeaderBytes,
  frameTypes,
  Http2Error,
  maxPayloadBytes,
  noBytes,
  preface,
} from './frames.ts';

export class FrameReader {
  readonly #onFrame: (frame: Frame) => void;
  /** The start of a frame whose end has not arrived. */
  #rest = noBytes;
  #expected: 'preface' | 'settings' | 'frame' = 'preface';

  constructor(onFrame: (frame: Frame) => void) {
    this.#onFrame = onFrame;
  }

  /** @throws Http2Error */
  read(piece: Buffer): void {
    const bytes = this.#rest.length === 0 ? piece : Buffer.concat([this.#rest, piece]);
    let at = this.#expected === 'preface' ? this.#readPreface(bytes) : 0;
    while (this.#expected !== 'preface' && at + frameHeaderBytes <= bytes.length) {
      const length = bytes.readUIntBE(at, 3);
      if (length > maxPayloadBytes)
        throw new Http2Error('frameSize', `a frame has more than ${maxPayloadBytes} bytes`);
      const end = at + frameHeaderBytes + length;
      if (end > bytes.length) break;
      this.#accept({
        type: bytes[at + 3] as number,
        flags: bytes[at + 4] as number,
        streamId: bytes.readUInt32BE(at + 5) & 0x7fff_ffff,
        payload: bytes.subarray(at + frameHeaderBytes, end),
      });
      at = end;
    }
    this.#rest = at === bytes.length ? noBytes : bytes.subarray(at);
  }

  /** Returns the number of bytes used, which is 0 until the preface is complete. */
  #readPreface(bytes: Buffer): number {
    const length = Math.min(bytes.length, preface.length);
    if (preface.compare(bytes, 0, length, 0, length) !== 0)
      throw new Http2Error('protocol', 'the connection does not begin with the preface of HTTP/2');
    if (length < preface.length) return 0;
    this.#expected = 'settings';
    return length;
  }

  #accept(frame: Frame): void {
    if (this.#expected === 'settings' && frame.type !== frameTypes.settings)
      throw new Http2Error('protocol', 'the first frame must be SETTINGS');
    this.#expected = 'frame';
    if (!hasValidStream(frame))
      throw new Http2Error('protocol', `a frame of type ${frame.type} cannot be on stream ${frame.streamId}`);
    if (!hasValidSize(frame))
      throw new Http2Error(
        'frameSize',
        `a frame of type ${frame.type} cannot have ${frame.payload.length} bytes`,
      );
    this.#onFrame(frame);
  }
}

/** The streams of clients have odd numbers, and this server opens none. */
function hasValidStream({ type, streamId }: Frame): boolean {
  switch (type) {
    case frameTypes.data:
    case frameTypes.headers:
    case frameTypes.reset:
    case frameTypes.continuation:
      return streamId % 2 === 1;
    case frameTypes.windowUpdate:
      return streamId % 2 === 1 || streamId === 0;
    case frameTypes.priority:
      return streamId !== 0;
    case frameTypes.settings:
    case frameTypes.ping:
    case frameTypes.goAway:
      return streamId === 0;
    default:
      return type !== frameTypes.pushPromise;
  }
}

function hasValidSize({ type, flags, payload: { length } }: Frame): boolean {
  switch (type) {
    case frameTypes.priority:
      return length === 5;
    case frameTypes.reset:
    case frameTypes.windowUpdate:
      return length === 4;
    case frameTypes.settings:
      return (flags & frameFlags.ack) === 0 ? length % 6 === 0 : length === 0;
    case frameTypes.ping:
      return length === 8;
    case frameTypes.goAway:
      return length >= 8;
    default:
      return true;
  }
}
