/** The server's end of an HTTP/2 connection. It opens and closes streams, and passes frames to them. */
import type { Duplex } from 'node:stream';
import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import type { Account } from '../http/peer-budget.ts';
import { FrameReader } from './frame-reader.ts';
import {
  contentOf,
  defaultWindowBytes,
  type Frame,
  frameFlags,
  frameTypes,
  goAwayFrame,
  Http2Error,
  maxWindowBytes,
  noBytes,
  resetFrame,
  windowUpdateFrame,
} from './frames.ts';
import { type HeaderBlock, HeaderBlocks } from './header-blocks.ts';
import { LateResets } from './late-resets.ts';
import type { Http2Limits } from './limits.ts';
import { areValidTrailers, readHead, unreadHead } from './request-head.ts';
import { RunningRequests } from './running-requests.ts';
import { Sender } from './sender.ts';
import { readSettings, serverSettings } from './settings.ts';
import { Http2Stream, type StreamContext } from './stream.ts';

/** Answers a request. If it rejects, the stream is reset. It must not throw. */
export type StreamHandler = (stream: Http2Stream) => Promise<void>;

/** After an error, the client gets this long to read the last frames and to close its end. */
const lingerMilliseconds = 1_000;

export class Http2Connection {
  readonly #socket: Duplex;
  readonly #limits: Http2Limits;
  readonly #handle: StreamHandler;
  readonly #sender: Sender;
  readonly #reader = new FrameReader((frame) => this.#receive(frame));
  readonly #blocks: HeaderBlocks;
  readonly #requests: RunningRequests;
  readonly #context: StreamContext;
  readonly #streams = new Map<number, Http2Stream>();
  /** Ends an idle connection, and later one that lingers. */
  #timer: NodeJS.Timeout;
  #state: 'open' | 'closing' | 'finished' | 'broken' = 'open';
  #highestStreamId = 0;
  #lastAcceptedStreamId = 0;
  /** The part of the connection's window that the client has used. */
  #usedBytes = 0;

  constructor(socket: Duplex, limits: Http2Limits, handle: StreamHandler, account: Account) {
    this.#socket = socket;
    this.#limits = limits;
    this.#handle = handle;
    this.#sender = new Sender(socket, account);
    this.#blocks = new HeaderBlocks(limits, account);
    this.#requests = new RunningRequests(limits, account);
    this.#context = {
      sender: this.#sender,
      lateResets: new LateResets(this.#sender, account),
      bodyWindowBytes: limits.streamWindowBytes,
      onClosed: (stream) => this.#forget(stream),
    };
    this.#timer = setTimeout(() => this.#streams.size === 0 && this.close(), limits.idleMilliseconds).unref();
    this.#sender.send(serverSettings(limits));
    this.#sender.send(windowUpdateFrame(0, this.#windowBytes - defaultWindowBytes));
    socket.on('data', (piece: Buffer) => this.#read(piece));
    socket.once('end', () => this.#end('broken'));
    socket.once('close', () => {
      this.#end('broken');
      clearTimeout(this.#timer);
    });
  }

  /** Accepts no more requests, and closes the connection after the running ones. */
  close(): void {
    if (this.#state !== 'open') return;
    this.#state = 'closing';
    this.#sender.send(goAwayFrame(this.#lastAcceptedStreamId, 'none', ''));
    if (this.#streams.size === 0) this.#end('finished');
  }

  /** Ends the connection and all its streams, and tells the client why. */
  fail({ code, message }: Http2Error): void {
    this.#sender.send(goAwayFrame(this.#lastAcceptedStreamId, code, message));
    this.#end('broken');
  }

  /** As large as the windows of all streams together, so that it never makes a client wait. */
  get #windowBytes(): number {
    return this.#limits.maxStreams * this.#limits.streamWindowBytes;
  }

  #read(piece: Buffer): void {
    // A client that still reads the last answers sends updates of its windows.
    if (this.#state === 'finished') this.#timer.refresh();
    if (this.#hasEnded) return;
    try {
      this.#reader.read(piece);
    } catch (error) {
      // Even a fault of this code must end only this connection, and not the agent.
      this.fail(error instanceof Http2Error ? error : new Http2Error('internal', String(error)));
    }
  }

  #receive(frame: Frame): void {
    if (this.#blocks.needs(frame)) {
      const block = this.#blocks.add(frame);
      if (block === null) return;
      if (block.streamId > this.#highestStreamId) this.#open(block);
      else this.#receiveTrailers(block);
    } else if (frame.streamId === 0) this.#receiveForConnection(frame);
    else this.#receiveForStream(frame);
  }

  #receiveForConnection(frame: Frame): void {
    const { type, flags, payload } = frame;
    const isAck = (flags & frameFlags.ack) !== 0;
    if (type === frameTypes.windowUpdate) this.#sender.growWindow(incrementOf(frame));
    else if (type === frameTypes.settings && !isAck) this.#applySettings(payload);
    else if (type === frameTypes.ping && !isAck) this.#sender.send({ ...frame, flags: frameFlags.ack });
    else if (type === frameTypes.goAway) this.close();
  }

  /** Priorities and unknown types of frames are ignored. */
  #receiveForStream(frame: Frame): void {
    if (frame.type === frameTypes.data) this.#receiveData(frame);
    else if (frame.type === frameTypes.windowUpdate) this.#streamOf(frame)?.growWindow(incrementOf(frame));
    else if (frame.type === frameTypes.reset) {
      this.#streamOf(frame)?.close(false);
      this.#context.lateResets.noteReset(frame.streamId);
    }
  }

  /** Undefined for a closed stream. Its frames are ignored, because they may have crossed our last frame. */
  #streamOf({ streamId }: Frame): Http2Stream | undefined {
    if (streamId > this.#highestStreamId)
      throw new Http2Error('protocol', `stream ${streamId} was not opened`);
    return this.#streams.get(streamId);
  }

  #receiveData(frame: Frame): void {
    const stream = this.#streamOf(frame);
    const content = contentOf(frame);
    // The windows of the streams limit the memory, so the connection's window is returned at once.
    this.#usedBytes += frame.payload.length;
    if (this.#usedBytes >= this.#windowBytes / 4) {
      this.#sender.send(windowUpdateFrame(0, this.#usedBytes));
      this.#usedBytes = 0;
    }
    const isLast = (frame.flags & frameFlags.endStream) !== 0;
    if (isLast) this.#context.lateResets.noteEnd(frame.streamId);
    else if (stream === undefined) this.#context.lateResets.noteData(frame.streamId, frame.payload.length);
    const error = stream?.body.receive(content, frame.payload.length, isLast);
    if (error) stream?.reset(error);
  }

  #receiveTrailers({ streamId, endsStream, fields }: HeaderBlock): void {
    const stream = this.#streams.get(streamId);
    const areValid = endsStream && fields !== null && areValidTrailers(fields);
    if (stream === undefined) {
      if (!areValid)
        throw new Http2Error('protocol', `stream ${streamId} cannot be opened after a higher one`);
      return;
    }
    const error = areValid || stream.body.isComplete ? stream.body.receive(noBytes, 0, true) : 'protocol';
    if (error) stream.reset(error);
  }

  #open({ streamId, endsStream, fields }: HeaderBlock): void {
    this.#highestStreamId = streamId;
    // After GOAWAY, the client knows that it must repeat this request elsewhere.
    if (this.#state !== 'open' || this.#socket.destroyed) return;
    const head = fields === null ? unreadHead : readHead(fields);
    if (head === null || (endsStream && (head.contentLength ?? 0) > 0))
      return void this.#sender.send(resetFrame(streamId, 'protocol'));
    if (this.#streams.size >= this.#limits.maxStreams || !this.#requests.admit(streamId, head, !endsStream))
      return void this.#sender.send(resetFrame(streamId, 'refusedStream'));
    const stream = new Http2Stream(streamId, head, this.#context);
    if (endsStream) stream.body.receive(noBytes, 0, true);
    this.#streams.set(streamId, stream);
    this.#lastAcceptedStreamId = streamId;
    const release = (): void => this.#requests.release(streamId);
    const handle = fields === null ? refuseHeaders : this.#handle;
    handle(stream).then(release, () => {
      release();
      stream.fail();
    });
  }

  #applySettings(payload: Buffer): void {
    const windowBytes = readSettings(payload);
    this.#sender.send({ type: frameTypes.settings, flags: frameFlags.ack, streamId: 0, payload: noBytes });
    if (windowBytes === null) return;
    this.#sender.initialStreamWindowBytes = windowBytes;
    for (const stream of this.#streams.values()) {
      if (stream.windowBytes > maxWindowBytes) throw new Http2Error('flowControl', 'a window is too large');
      stream.sendPending();
    }
  }

  #forget({ id }: Http2Stream): void {
    this.#streams.delete(id);
    this.#requests.release(id);
    if (this.#streams.size > 0) return;
    if (this.#state === 'open') this.#timer.refresh();
    else this.#end('finished');
  }

  get #hasEnded(): boolean {
    return this.#state === 'finished' || this.#state === 'broken';
  }

  /** Leaves it to the client to close the socket, because closing it here could discard the last frames. */
  #end(state: 'finished' | 'broken'): void {
    if (this.#hasEnded) return;
    this.#state = state;
    for (const stream of this.#streams.values()) stream.close(false);
    this.#sender.end();
    clearTimeout(this.#timer);
    const patience = state === 'finished' ? this.#limits.idleMilliseconds : lingerMilliseconds;
    this.#timer = setTimeout(() => this.#socket.destroy(), patience).unref();
  }
}

/** (RFC 9113, 10.5.1) */
async function refuseHeaders(stream: Http2Stream): Promise<void> {
  stream.limitStalls();
  stream.writeHead(431, { 'content-type': 'text/plain; charset=utf-8' });
  stream.end(Buffer.from('The headers of the request are too large. Send fewer or shorter headers.\n'));
}

function incrementOf({ payload }: Frame): number {
  return payload.readUInt32BE(0) & maxWindowBytes;
}
