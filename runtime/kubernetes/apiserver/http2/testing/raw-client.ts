/** A client that sends any frame, valid or not, to a connection in the same process. */
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Test } from 'tap';
import { Http2Connection, type StreamHandler } from '../connection.ts';
import {
  encodeFrames,
  errorCodes,
  type Frame,
  frameFlags,
  frameHeaderBytes,
  frameTypes,
  noBytes,
  preface,
} from '../frames.ts';
import type { Http2Limits } from '../limits.ts';
import { settingsFrame } from '../settings.ts';
import type { Http2Stream } from '../stream.ts';

export type Pairs = readonly (readonly [string, string])[];

export const smallLimits: Http2Limits = {
  maxStreams: 4,
  maxUnfinished: 20,
  maxHeaderBytes: 32 * 1024,
  maxHeaderFields: 50,
  maxOpenHeaderBytes: 128 * 1024,
  streamWindowBytes: 64 * 1024,
  idleMilliseconds: 60_000,
};

export const requestFields: Pairs = [
  [':method', 'POST'],
  [':scheme', 'https'],
  [':path', '/'],
];

export function frame(type: number, streamId: number, payload: Iterable<number> = noBytes, flags = 0): Frame {
  return { type, flags, streamId, payload: Buffer.from([...payload]) };
}

/** Encodes fields as literals. Each name and value must be shorter than 127 bytes. */
export function literals(fields: Pairs): Buffer {
  const text = (value: string): string => String.fromCharCode(value.length) + value;
  return Buffer.from(fields.map(([name, value]) => `\0${text(name)}${text(value)}`).join(''), 'latin1');
}

export function headers(streamId: number, fields: Pairs = requestFields, flags = 0): Frame {
  return frame(frameTypes.headers, streamId, literals(fields), flags | frameFlags.endHeaders);
}

export function data(streamId: number, content: string | Buffer, flags = 0): Frame {
  return { type: frameTypes.data, flags, streamId, payload: Buffer.from(content) };
}

export interface RawOptions {
  readonly limits?: Partial<Http2Limits>;
  /** Default: the handler never ends, and the test answers through `streams`. */
  readonly handle?: StreamHandler;
  /** The client's first bytes. Default: the preface and empty settings. */
  readonly start?: Buffer;
}

export class RawClient {
  readonly connection: Http2Connection;
  /** The server's end. */
  readonly socket: Duplex;
  /** The streams that have reached the handler. */
  readonly streams: Http2Stream[] = [];
  readonly received: Frame[] = [];
  /** The balance of the connection's account. */
  chargedBytes = 0;
  #isReading = true;
  #finishWrite: (() => void) | null = null;

  static async open(t: Test, options: RawOptions = {}): Promise<RawClient> {
    const client = new RawClient(options);
    t.teardown(() => void client.socket.destroy());
    await client.sendBytes(options.start ?? Buffer.concat([preface, encodeFrames([settingsFrame([])])]));
    return client;
  }

  private constructor({ limits, handle = () => new Promise(() => {}) }: RawOptions) {
    this.socket = new Duplex({
      read: () => {},
      write: (bytes: Buffer, _, done) => {
        this.#finishWrite = () => {
          this.#finishWrite = null;
          this.#split(bytes);
          done();
        };
        if (this.#isReading) this.#finishWrite();
      },
    });
    const record: StreamHandler = (stream) => {
      this.streams.push(stream);
      return handle(stream);
    };
    const charge = (bytes: number): void => {
      this.chargedBytes += bytes;
    };
    this.connection = new Http2Connection(this.socket, { ...smallLimits, ...limits }, record, { charge });
  }

  /** Resolves when the server has reacted. Without frames, only waits for this. */
  send(...frames: readonly Frame[]): Promise<void> {
    return this.sendBytes(encodeFrames(frames));
  }

  async sendBytes(bytes: Buffer): Promise<void> {
    if (bytes.length > 0) this.socket.push(bytes);
    await nextTurn();
  }

  setReading(isReading: boolean): void {
    this.#isReading = isReading;
    if (isReading) this.#finishWrite?.();
  }

  framesOf(type: number, streamId: number): Frame[] {
    return this.received.filter((one) => one.type === type && one.streamId === streamId);
  }

  bodyOf(streamId: number): Buffer {
    return Buffer.concat(this.framesOf(frameTypes.data, streamId).map(({ payload }) => payload));
  }

  /** Each RST_STREAM and GOAWAY that has arrived, such as `reset 1 protocol` and `goAway 1 none`. */
  get errors(): string[] {
    const nameOf = (code: number) => Object.entries(errorCodes).find(([, value]) => value === code)?.[0];
    return this.received.flatMap(({ type, streamId, payload }) => {
      if (type === frameTypes.reset) return `reset ${streamId} ${nameOf(payload.readUInt32BE(0))}`;
      if (type !== frameTypes.goAway) return [];
      return `goAway ${payload.readUInt32BE(0)} ${nameOf(payload.readUInt32BE(4))}`;
    });
  }

  #split(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const end = at + frameHeaderBytes + bytes.readUIntBE(at, 3);
      const [type, flags] = [bytes.readUInt8(at + 3), bytes.readUInt8(at + 4)];
      const payload = bytes.subarray(at + frameHeaderBytes, end);
      this.received.push({ type, flags, streamId: bytes.readUInt32BE(at + 5), payload });
      at = end;
    }
  }
}
