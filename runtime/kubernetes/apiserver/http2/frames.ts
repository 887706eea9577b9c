/** The frames of HTTP/2, their constants, and their encoding. (RFC 9113, 4 to 7) */

export const frameTypes = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const frameFlags = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 0x20 } as const;

export const errorCodes = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
  inadequateSecurity: 12,
} as const;

export type ErrorCode = keyof typeof errorCodes;

/** The first bytes that a client sends. */
export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1');
export const frameHeaderBytes = 9;
/** The protocol's default. This server neither allows nor sends larger frames. */
export const maxPayloadBytes = 16_384;
export const defaultWindowBytes = 65_535;
export const maxWindowBytes = 2 ** 31 - 1;
export const noBytes: Buffer = Buffer.alloc(0);

export interface Frame<Payload extends Uint8Array = Buffer> {
  readonly type: number;
  readonly flags: number;
  /** 0 for the connection. */
  readonly streamId: number;
  readonly payload: Payload;
}

/** The client has broken the protocol in a way that ends its connection. It receives the message. */
export class Http2Error extends Error {
  override readonly name = 'Http2Error';
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

export function encodeFrames(frames: readonly Frame<Uint8Array>[]): Buffer {
  let length = 0;
  for (const { payload } of frames) length += frameHeaderBytes + payload.length;
  const bytes = Buffer.allocUnsafe(length);
  let at = 0;
  for (const { type, flags, streamId, payload } of frames) {
    bytes.writeUIntBE(payload.length, at, 3);
    bytes[at + 3] = type;
    bytes[at + 4] = flags;
    bytes.writeUInt32BE(streamId, at + 5);
    bytes.set(payload, at + frameHeaderBytes);
    at += frameHeaderBytes + payload.length;
  }
  return bytes;
}

export function resetFrame(streamId: number, code: ErrorCode): Frame {
  return { type: frameTypes.reset, flags: 0, streamId, payload: word(errorCodes[code]) };
}

export function windowUpdateFrame(streamId: number, bytes: number): Frame {
  return { type: frameTypes.windowUpdate, flags: 0, streamId, payload: word(bytes) };
}

/** @param lastStreamId the client may repeat later requests on another connection */
export function goAwayFrame(lastStreamId: number, code: ErrorCode, message: string): Frame {
  const payload = Buffer.concat([word(lastStreamId), word(errorCodes[code]), Buffer.from(message)]);
  return { type: frameTypes.goAway, flags: 0, streamId: 0, payload };
}

/** A HEADERS frame, and CONTINUATION frames if the block is too long for it. */
export function headerFrames(streamId: number, block: Buffer, endsStream: boolean): Frame[] {
  const frames: Frame[] = [];
  for (let at = 0; at < block.length; at += maxPayloadBytes) {
    const isLast = at + maxPayloadBytes >= block.length;
    frames.push({
      type: at === 0 ? frameTypes.headers : frameTypes.continuation,
      flags: (isLast ? frameFlags.endHeaders : 0) | (at === 0 && endsStream ? frameFlags.endStream : 0),
      streamId,
      payload: at === 0 && isLast ? block : block.subarray(at, at + maxPayloadBytes),
    });
  }
  return frames;
}

/**
 * The content of a DATA or HEADERS frame, without padding and priority.
 * @throws Http2Error if the frame is too short for these
 */
export function contentOf({ type, flags, payload }: Frame): Buffer {
  const isPadded = (flags & frameFlags.padded) !== 0;
  const hasPriority = type === frameTypes.headers && (flags & frameFlags.priority) !== 0;
  if (!isPadded && !hasPriority) return payload;
  const start = (isPadded ? 1 : 0) + (hasPriority ? 5 : 0);
  if (payload.length < start) throw new Http2Error('frameSize', 'a frame is too short for its flags');
  const end = payload.length - (isPadded ? (payload[0] as number) : 0);
  if (end < start) throw new Http2Error('protocol', 'the padding is longer than its frame');
  return payload.subarray(start, end);
}

function word(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
