/**
 * Writes the frames of one connection. All frames of a tick share one write, which is what makes a change
 * cheap that many watches on the connection must see.
 */
import type { Duplex } from 'node:stream';
import type { Account } from '../http/peer-budget.ts';
import {
  defaultWindowBytes,
  encodeFrames,
  type Frame,
  frameHeaderBytes,
  frameTypes,
  Http2Error,
  maxWindowBytes,
} from './frames.ts';

/**
 * Streams wait with their data while this much is unsent. A write takes at least one turn of the event loop,
 * so the bytes also limit the speed on a busy server. Writes are counted too, because even a tiny one can
 * keep a whole buffer of Node's pool.
 */
const maxUnsent = { bytes: 1024 * 1024, writes: 128 };

export interface WaitingStream {
  readonly sendPending: () => void;
}

export class Sender {
  /** The window with which each stream begins. The client's settings change it. */
  initialStreamWindowBytes = defaultWindowBytes;
  readonly #socket: Duplex;
  readonly #account: Account;
  #frames: Frame<Uint8Array>[] = [];
  #queuedBytes = 0;
  #unsentWrites = 0;
  #windowBytes = defaultWindowBytes;
  /** In the order in which they continue. */
  readonly #waiting = new Set<WaitingStream>();

  constructor(socket: Duplex, account: Account) {
    this.#account = account;
    this.#socket = socket;
  }

  /** How many bytes of data the connection accepts now. */
  get roomBytes(): number {
    return this.#backlog < 1 ? this.#windowBytes : 0;
  }

  /** The caller must not change the payload afterwards. A DATA frame must fit into `roomBytes`. */
  send(frame: Frame<Uint8Array>): void {
    if (frame.type === frameTypes.data) this.#windowBytes -= frame.payload.length;
    this.#queuedBytes += frameHeaderBytes + frame.payload.length;
    if (this.#frames.push(frame) === 1) process.nextTick(this.#flush);
  }

  /** Calls the stream's `sendPending` once, when there is room. */
  waitForRoom(stream: WaitingStream): void {
    this.#waiting.add(stream);
  }

  stopWaiting(stream: WaitingStream): void {
    this.#waiting.delete(stream);
  }

  /** @throws Http2Error */
  growWindow(bytes: number): void {
    if (bytes === 0) throw new Http2Error('protocol', 'a window cannot grow by 0 bytes');
    this.#windowBytes += bytes;
    if (this.#windowBytes > maxWindowBytes) throw new Http2Error('flowControl', 'the window is too large');
    this.#resumeStreams();
  }

  /** Sends the queued frames as the last ones. */
  end(): void {
    this.#flush();
    this.#socket.end();
  }

  readonly #flush = (): void => {
    const frames = this.#frames;
    this.#frames = [];
    this.#queuedBytes = 0;
    if (frames.length === 0 || !this.#socket.writable) return;
    this.#unsentWrites += 1;
    const bytes = encodeFrames(frames);
    const { length } = bytes;
    this.#socket.write(bytes, () => this.#afterWrite(length));
    this.#account.charge(length);
    if (this.#isBehind) this.#socket.pause();
  };

  #afterWrite(bytes: number): void {
    this.#account.charge(-bytes);
    this.#unsentWrites -= 1;
    if (this.#socket.isPaused() && !this.#isBehind) this.#socket.resume();
    this.#resumeStreams();
  }

  /**
   * Frames other than DATA cannot wait. So at twice the limit the connection stops reading, and a client that
   * does not read cannot cause more of them.
   */
  get #isBehind(): boolean {
    return this.#backlog > 2;
  }

  /** The unsent frames as a share of `maxUnsent`. */
  get #backlog(): number {
    const bytes = this.#queuedBytes + this.#socket.writableLength;
    return Math.max(bytes / maxUnsent.bytes, this.#unsentWrites / maxUnsent.writes);
  }

  #resumeStreams(): void {
    for (const stream of this.#waiting) {
      if (this.roomBytes === 0) return;
      this.#waiting.delete(stream);
      stream.sendPending();
    }
  }
}
