/**
 * A learning Ethernet switch for virtual machines. Each port is a unix socket to which QEMU connects
 * (`-netdev stream`). The sockets exist before the machines start and stay after they end. Tests can cut
 * links, and delay or lose frames. A port with a full queue loses frames, like on a real switch.
 */

import { once } from 'node:events';
import { rmSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { addressesOf, type FrameError, FrameReader, isGroupAddress, leaseIn, lengthBytes } from './frames.ts';

/** A frame is lost if it would make the queue of its port longer than this. */
const fullQueueBytes = 1024 * 1024;

const broadcastAddress = 'ffffffffffff';

/** sockaddr_un has room for 108 bytes, including the terminating zero. */
const maxSocketPathBytes = 107;

export class SwitchError extends Error {
  override readonly name = 'SwitchError';
  readonly code: 'pathTooLong' | 'unknownPort' | 'cannotListen';

  constructor(code: SwitchError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

interface Port {
  readonly name: string;
  readonly path: string;
  readonly server: net.Server;
  /** Broadcasts reach a port even if this is false. */
  readonly getsMulticast: boolean;
  socket: net.Socket | null;
  delayMilliseconds: number;
  /** The fraction of frames to drop, between 0 and 1. */
  loss: number;
  isCut: boolean;
  received: number;
  sent: number;
  lost: number;
}

export interface SwitchOptions {
  /** The directory for the sockets. It must exist. */
  readonly directory: string;
  /** Decides which frames are lost, with values between 0 and 1. Tests pass a seeded function. */
  readonly random?: () => number;
}

export class VirtualSwitch {
  readonly #directory: string;
  readonly #random: () => number;
  readonly #ports = new Map<string, Port>();
  /** The port at which each address was last seen. */
  readonly #learned = new Map<string, Port>();
  /** Pairs of ports between which no frames are sent. */
  readonly #partitions = new Set<string>();
  /** The last address from DHCP, by the name of the port. */
  readonly #leases = new Map<string, string>();
  readonly #delayed = new Set<NodeJS.Timeout>();

  constructor(options: SwitchOptions) {
    this.#directory = options.directory;
    this.#random = options.random ?? Math.random;
  }

  /**
   * Opens a port and returns the path of its socket. Only one machine at a time can be connected. Throws
   * `SwitchError`.
   */
  async addPort(name: string, { getsMulticast = true } = {}): Promise<string> {
    const socketPath = path.join(this.#directory, `${name}.net`);
    // The port stays open if its first machine could not be created.
    if (this.#ports.has(name)) return socketPath;
    const server = net.createServer((socket) => this.#plugIn(port, socket));
    const port: Port = {
      name,
      path: socketPath,
      server,
      getsMulticast,
      socket: null,
      delayMilliseconds: 0,
      loss: 0,
      isCut: false,
      received: 0,
      sent: 0,
      lost: 0,
    };
    await listenAt(server, socketPath);
    this.#ports.set(name, port);
    return socketPath;
  }

  /** Disconnects a machine from the network. The machine stays on. */
  cut(name: string): void {
    this.#port(name).isCut = true;
  }

  /** Connects the machine again. */
  join(name: string): void {
    this.#port(name).isCut = false;
  }

  /** Drops all frames between two groups of machines, in both directions. */
  partition(one: readonly string[], other: readonly string[]): void {
    for (const a of one) {
      for (const b of other) this.#partitions.add(pairKey(this.#port(a).name, this.#port(b).name));
    }
  }

  /** Ends every cut, partition, delay and loss. */
  heal(): void {
    this.#partitions.clear();
    for (const port of this.#ports.values()) {
      port.isCut = false;
      port.delayMilliseconds = 0;
      port.loss = 0;
    }
  }

  /** Delays all frames to a machine. */
  delay(name: string, milliseconds: number): void {
    this.#port(name).delayMilliseconds = milliseconds;
  }

  /** Drops this fraction (between 0 and 1) of the frames that are sent to a machine. */
  lose(name: string, share: number): void {
    this.#port(name).loss = share;
  }

  /** The address that DHCP has given to the machine at this port. */
  leaseOf(name: string): string | undefined {
    return this.#leases.get(name);
  }

  /** `lost` counts the frames that a cut, a partition, a requested loss or a full queue has dropped. */
  counters(name: string) {
    const { received, sent, lost } = this.#port(name);
    return { received, sent, lost };
  }

  /** Disconnects all machines and removes the sockets. */
  async close(): Promise<void> {
    for (const timer of this.#delayed) clearTimeout(timer);
    this.#delayed.clear();
    const ports = [...this.#ports.values()];
    this.#ports.clear();
    await Promise.all(
      ports.map((port) => {
        const closed = new Promise((resolve) => port.server.close(resolve));
        port.socket?.destroy();
        rmSync(port.path, { force: true });
        return closed;
      }),
    );
  }

  #port(name: string): Port {
    const port = this.#ports.get(name);
    if (!port) throw new SwitchError('unknownPort', `The switch has no port "${name}".`);
    return port;
  }

  #plugIn(port: Port, socket: net.Socket): void {
    port.socket?.destroy();
    port.socket = socket;
    const reader = new FrameReader();
    socket.on('data', (chunk: Buffer) => {
      try {
        for (const frame of reader.push(chunk)) this.#receive(port, frame);
      } catch (error) {
        socket.destroy(error as FrameError);
      }
    });
    socket.on('error', () => {});
    socket.on('close', () => {
      if (port.socket !== socket) return;
      port.socket = null;
      for (const [address, at] of this.#learned) if (at === port) this.#learned.delete(address);
    });
  }

  #receive(from: Port, frame: Buffer): void {
    from.received += 1;
    if (from.isCut) {
      from.lost += 1;
      return;
    }
    const { destination, source } = addressesOf(frame);
    if (!isGroupAddress(source)) this.#learned.set(source, from);
    const lease = leaseIn(frame.subarray(lengthBytes));
    const client = lease && this.#learned.get(lease.card);
    if (client) this.#leases.set(client.name, lease.address);
    const known = isGroupAddress(destination) ? undefined : this.#learned.get(destination);
    const targets = known ? [known] : this.#ports.values();
    const isMulticast = isGroupAddress(destination) && destination !== broadcastAddress;
    for (const to of targets)
      if (to !== from && (to.getsMulticast || !isMulticast)) this.#forward(from, to, frame);
  }

  #forward(from: Port, to: Port, frame: Buffer): void {
    const parted = this.#partitions.has(pairKey(from.name, to.name));
    if (to.isCut || parted || (to.loss > 0 && this.#random() < to.loss)) {
      to.lost += 1;
    } else if (to.delayMilliseconds === 0) {
      this.#send(to, frame);
    } else {
      const timer = setTimeout(() => {
        this.#delayed.delete(timer);
        this.#send(to, frame);
      }, to.delayMilliseconds);
      this.#delayed.add(timer);
    }
  }

  #send(to: Port, frame: Buffer): void {
    if (to.socket === null) return;
    if (to.socket.writableLength + frame.length > fullQueueBytes) {
      to.lost += 1;
      return;
    }
    to.sent += 1;
    to.socket.write(frame);
  }
}

function pairKey(a: string, b: string): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`;
}

/** Throws `SwitchError`. */
export async function listenAt(server: net.Server, socketPath: string): Promise<void> {
  if (Buffer.byteLength(socketPath) > maxSocketPathBytes) {
    const message = `The path of a socket can have at most ${maxSocketPathBytes} bytes, but ${socketPath} has more: use a shorter directory.`;
    throw new SwitchError('pathTooLong', message);
  }
  await once(server.listen(socketPath), 'listening').catch((cause: Error) => {
    throw new SwitchError('cannotListen', `Cannot listen on ${socketPath}: ${cause.message}`, { cause });
  });
  // A connection that cannot be accepted must not end the process.
  server.on('error', () => {});
}
