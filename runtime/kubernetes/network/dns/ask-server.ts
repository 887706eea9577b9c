/**
 * Sends one question to a name server. Every question has a new port and a random id, so that answers are
 * hard to forge.
 */
import { randomInt } from 'node:crypto';
import dgram from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import type { NameServer } from './machine-dns.ts';
import { headerBytes } from './message.ts';

/** @returns the answer; null if the server cannot be reached, or when `signal` aborts */
export function askServer(
  question: Buffer,
  server: NameServer,
  isTcp: boolean,
  signal: AbortSignal,
): Promise<Buffer | null> {
  const sent = Buffer.from(question);
  sent.writeUInt16BE(randomInt(0x10000), 0);
  return isTcp ? askOverTcp(sent, server, signal) : askOverUdp(sent, server, signal);
}

function askOverUdp(
  sent: Buffer,
  { address, port }: NameServer,
  signal: AbortSignal,
): Promise<Buffer | null> {
  const socket = dgram.createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  return new Promise((resolve) => {
    let isOpen = true;
    const finish = (answer: Buffer | null): void => {
      signal.removeEventListener('abort', giveUp);
      // Several errors can arrive, and a closed socket cannot be closed again.
      if (isOpen) socket.close();
      isOpen = false;
      resolve(answer);
    };
    const giveUp = (): void => finish(null);
    signal.addEventListener('abort', giveUp);
    socket.on('error', () => finish(null));
    socket.on('message', (answer) => {
      if (isAnswerTo(sent, answer)) finish(answer);
    });
    // A connected socket gets packets from this server only. Use the event and not a callback of connect(),
    // because a callback is also called after a failure, for example without a route to the server.
    socket.on('connect', () => {
      if (isOpen) socket.send(sent, () => {});
    });
    socket.connect(port, address);
  });
}

function askOverTcp(
  sent: Buffer,
  { address, port }: NameServer,
  signal: AbortSignal,
): Promise<Buffer | null> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port });
    let received = Buffer.alloc(0);
    const finish = (answer: Buffer | null): void => {
      signal.removeEventListener('abort', giveUp);
      socket.destroy();
      resolve(answer);
    };
    const giveUp = (): void => finish(null);
    signal.addEventListener('abort', giveUp);
    socket.on('error', () => finish(null)).on('end', () => finish(null));
    socket.on('data', (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      if (received.length < 2 || received.length < 2 + received.readUInt16BE(0)) return;
      const answer = received.subarray(2, 2 + received.readUInt16BE(0));
      finish(isAnswerTo(sent, answer) ? answer : null);
    });
    socket.write(withLength(sent));
  });
}

/** Puts the length before the message, as DNS over TCP requires. */
export function withLength(message: Buffer): Buffer {
  const length = Buffer.alloc(2);
  length.writeUInt16BE(message.length);
  return Buffer.concat([length, message]);
}

function isAnswerTo(sent: Buffer, answer: Buffer): boolean {
  return (
    answer.length >= headerBytes &&
    answer.readUInt16BE(0) === sent.readUInt16BE(0) &&
    answer.readUInt8(2) >= 0x80
  );
}
