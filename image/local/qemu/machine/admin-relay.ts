/**
 * Connects clients with the agent in a machine. The machine's console is a single byte stream and has no
 * concept of separate connections. The relay's socket lets several clients send requests at the same time,
 * and stays open while the machine is switched off and on. Every answer is sent to all clients. Each client
 * recognises its own answers by the request's id.
 */
import { rmSync } from 'node:fs';
import net from 'node:net';
import type { Duplex } from 'node:stream';
import { LineSplitter } from '../../../../runtime/admin/protocol.ts';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { listenAt, type SwitchError } from '../switch/virtual-switch.ts';
import { MachineError } from './machine-error.ts';

/** If more bytes than this are waiting to be read by a client, the relay closes that client's connection. */
const fullQueueBytes = 32 * 1024 * 1024;

export class AdminRelay {
  readonly socketPath: string;
  readonly #server: net.Server;
  readonly #clients = new Set<net.Socket>();
  #console: Duplex | null = null;

  constructor(socketPath: string) {
    this.socketPath = socketPath;
    this.#server = net.createServer((socket) => this.#serve(socket));
  }

  /** Rejects with `MachineError`. */
  listen(): Promise<void> {
    return listenAt(this.#server, this.socketPath).catch(({ code, message, cause }: SwitchError) => {
      throw new MachineError(code === 'pathTooLong' ? code : 'startFailed', message, { cause });
    });
  }

  /** Connects the relay with the console of a running machine, until the console closes. */
  attach(consoleStream: Duplex): void {
    this.#console = consoleStream;
    const lines = new LineSplitter((line) => this.#broadcast(line));
    consoleStream.setEncoding('utf8');
    consoleStream.on('data', (chunk: string) => lines.push(chunk));
    consoleStream.on('error', () => {});
    consoleStream.on('close', () => {
      if (this.#console === consoleStream) this.#console = null;
    });
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
    rmSync(this.socketPath, { force: true });
  }

  #serve(socket: net.Socket): void {
    this.#clients.add(socket);
    const lines = new LineSplitter((line) => this.#pass(socket, line));
    socket.setEncoding('utf8');
    socket.on('data', (chunk: string) => lines.push(chunk));
    socket.on('error', () => {});
    socket.on('close', () => this.#clients.delete(socket));
  }

  #pass(socket: net.Socket, line: string): void {
    if (this.#console !== null) {
      this.#console.write(`${line}\n`);
      return;
    }
    const error = { code: 'poweredOff', message: 'The machine is switched off.' };
    const id: unknown = orNull(() => JSON.parse(line).id);
    if (typeof id === 'string') socket.write(`${JSON.stringify({ id, error })}\n`);
  }

  #broadcast(line: string): void {
    for (const client of this.#clients) {
      if (client.writableLength > fullQueueBytes) client.destroy();
      else client.write(`${line}\n`);
    }
  }
}
