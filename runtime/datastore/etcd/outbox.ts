/**
 * Sends messages on one stream of a server. All messages from one turn of the event loop are sent with one
 * write, because the overhead of a write is high compared with a typical message. If the client does not
 * read, senders have to wait.
 */
import type { ServerHttp2Stream } from 'node:http2';

/** How many bytes the stream may buffer before senders have to wait. */
const roomBytes = 64 * 1024;

/**
 * Writes a long message piece by piece, at the speed of the client. Otherwise Node would refuse further calls
 * on the connection, because it limits the unsent data of each connection. Resolves when everything was
 * written or the stream has closed.
 */
export async function writePieces(stream: ServerHttp2Stream, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length && !stream.destroyed; at += roomBytes) {
    if (stream.write(bytes.subarray(at, at + roomBytes))) continue;
    await new Promise<void>((resolve) => {
      const go = (): void => {
        stream.off('drain', go);
        stream.off('close', go);
        resolve();
      };
      stream.on('drain', go);
      stream.on('close', go);
    });
  }
}

export class Outbox {
  readonly #stream: ServerHttp2Stream;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #drained: PromiseWithResolvers<void> | null = null;
  /**
   * Set while data larger than `roomBytes` is being written piece by piece. Later messages wait for this
   * promise.
   */
  #long: Promise<void> | null = null;

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream;
    stream.on('drain', () => this.#release());
    stream.on('close', () => this.#release());
  }

  /**
   * Queues a message. Returns a promise if the buffer is full: wait for it before you send the next message.
   */
  send(framed: Uint8Array): Promise<void> | undefined {
    if (this.#stream.destroyed) return undefined;
    if (this.#waiting.length === 0) process.nextTick(() => this.flush());
    this.#waiting.push(framed);
    this.#waitingBytes += framed.length;
    if (this.#waitingBytes + this.#stream.writableLength < roomBytes) return undefined;
    this.flush();
    if (this.#long === null && !this.#stream.writableNeedDrain) return undefined;
    this.#drained ??= Promise.withResolvers<void>();
    return this.#drained.promise;
  }

  flush(): void {
    if (this.#waiting.length === 0 || this.#stream.destroyed || this.#long !== null) return;
    const bytes =
      this.#waiting.length === 1 ? this.#waiting[0]! : Buffer.concat(this.#waiting, this.#waitingBytes);
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (bytes.length <= roomBytes) this.#stream.write(bytes);
    else {
      this.#long = writePieces(this.#stream, bytes).then(() => {
        this.#long = null;
        this.flush();
        this.#release();
      });
    }
  }

  /** Resolves when everything was written, or the stream has closed. */
  async emptied(): Promise<void> {
    this.flush();
    while (this.#long !== null) await this.#long;
  }

  #release(): void {
    if (this.#long !== null && !this.#stream.destroyed) return;
    this.#drained?.resolve();
    this.#drained = null;
  }
}
