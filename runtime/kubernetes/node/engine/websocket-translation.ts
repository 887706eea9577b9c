/**
 * Connects WebSocket clients with containerd's stream server, which speaks SPDY. containerd speaks WebSocket
 * too, but only older protocols, in which a client cannot end its input.
 */

import { type Duplex, Transform } from 'node:stream';
import { closeFrame, dataFrame } from '../../../base/encoding/websocket.ts';
import { type Hold, readMessagesOf } from '../../../base/encoding/websocket-peer.ts';
import { joinStreams } from './join-streams.ts';
import { openSpdyStreams, SpdyReader, spdyData, spdyStream } from './spdy.ts';

/** The streams of a command, as in the call of `CriClient`. */
export interface CommandStreams {
  readonly stdin?: boolean;
  readonly stdout?: boolean;
  readonly stderr?: boolean;
  readonly tty?: boolean;
}

/** In `v5.channel.k8s.io`, the first byte of a message is the number of its channel. */
const channels = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4 } as const;
/** A message on this channel closes the channel that its second byte names. */
const closingChannel = 255;

/** Translates `v5.channel.k8s.io`: each channel becomes an SPDY stream. */
export function translateChannels(
  client: Duplex,
  server: Duplex,
  hold: Hold | undefined,
  wanted: CommandStreams,
): void {
  const { stdin = false, stdout = false, stderr = false, tty = false } = wanted;
  const isWanted = { error: true, stdin, stdout, stderr: stderr && !tty, resize: tty };
  const names = (['error', 'stdin', 'stdout', 'stderr', 'resize'] as const).filter((name) => isWanted[name]);
  server.write(openSpdyStreams(names.map((streamtype) => ({ streamtype }))));
  const numbers = names.map((name) => channels[name]);
  const streamOf = (channel: number | undefined): number | null => {
    const index = names.findIndex((name) => channels[name] === channel);
    return index < 0 ? null : spdyStream(index);
  };
  connect(client, server, hold, {
    toServer(message) {
      const isClosing = message[0] === closingChannel;
      const stream = streamOf(message[isClosing ? 1 : 0]);
      if (stream === null) return null;
      return spdyData(stream, isClosing ? Buffer.alloc(0) : message.subarray(1), isClosing);
    },
    toClient: spdyToClient(server, (stream, bytes) =>
      dataFrame(Buffer.from([numbers[(stream - 1) / 2] ?? channels.error]), bytes),
    ),
  });
}

/** Translates `SPDY/3.1+portforward.k8s.io`, whose WebSocket messages contain SPDY frames. */
export function unwrapSpdy(client: Duplex, server: Duplex, hold: Hold | undefined): void {
  connect(client, server, hold, { toServer: (message) => message, toClient: (chunk) => [dataFrame(chunk)] });
}

function spdyToClient(
  server: Duplex,
  toFrame: (stream: number, bytes: Buffer) => Buffer,
): (chunk: Buffer) => readonly Buffer[] {
  const reader = new SpdyReader();
  return (chunk) =>
    reader.read(chunk).flatMap((frame) => {
      if (frame.kind === 'data') return [toFrame(frame.stream, frame.bytes)];
      server.write(frame.frame);
      return [];
    });
}

interface Translation {
  /** Returns the bytes for the server, or null if there are none. */
  readonly toServer: (message: Buffer) => Buffer | null;
  /** Returns the WebSocket frames for the client. */
  readonly toClient: (chunk: Buffer) => readonly Buffer[];
}

/** Translates in both directions until one side closes. */
function connect(
  client: Duplex,
  server: Duplex,
  hold: Hold | undefined,
  { toServer, toClient }: Translation,
): void {
  const read = readMessagesOf(client, hold);
  const incoming = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      try {
        for (const message of read(chunk)) {
          if (message.kind === 'close') this.push(null);
          else {
            const bytes = toServer(message.bytes);
            if (bytes !== null) this.push(bytes);
          }
        }
        done();
      } catch (error) {
        done(error as Error);
      }
    },
  });
  const outgoing = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      // Send all frames of a chunk in one write.
      client.cork();
      for (const frame of toClient(chunk)) this.push(frame);
      client.uncork();
      done();
    },
    flush(done) {
      done(null, closeFrame());
    },
  });
  joinStreams(client, server, { toServer: incoming, toClient: outgoing });
}
