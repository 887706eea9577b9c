/**
 * Acts as an untrusted host on the switch: tries all TCP ports and selected UDP ports of a machine, and finds
 * out on which of them the machine listens.
 */
import net from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { encodeFrame, FrameReader } from '../frames.ts';
import {
  bytesOf,
  decodePacket,
  encodeArp,
  encodeTcp,
  encodeUdp,
  type Host,
  type Packet,
  tcpFlags,
} from './packets.ts';

/**
 * The number of packets between two pauses, and the length of a pause. A slow machine would lose packets if
 * more arrived without a pause.
 */
const tcpPace = { burst: 256, milliseconds: 20 };
/**
 * Linux sends at most a thousand "port unreachable" messages per second in total, in bursts of at most fifty.
 */
const udpPace = { burst: 20, milliseconds: 50 };
const addressesPerRound = 250;
/** How long to wait for outstanding answers after the last packet of a round. */
const settleMilliseconds = 1_500;
const rounds = 4;
/** An ARP request is repeated at this interval, until the time limit. */
const [arpEveryMilliseconds, arpLimitMilliseconds] = [1_000, 120_000];
/** After this many consecutive TCP rounds without any answer, the remaining ports count as silent. */
const silentRounds = 3;
const ownPort = 40_000;
const mac = bytesOf('52:54:00:ff:00:01');
/**
 * The number of UDP ports that are tried from one address. Linux reports at most six closed UDP ports in a
 * burst to the same address, so the scan needs many addresses. But it must not use more addresses than
 * necessary, because Linux remembers only about a thousand neighbours.
 */
const portsPerAddress = 5;
/** The number of different values that the third byte of the scan's own addresses can have. */
const blockSize = 8;

export class PortScan {
  readonly #socket: net.Socket;
  readonly #listeners = new Set<(packet: Packet) => void>();
  readonly #target: Host;
  /** The lowest value that the third byte of the scan's own addresses can have. */
  readonly #block: number;

  private constructor(socket: net.Socket, target: Host, block: number) {
    this.#socket = socket;
    this.#target = target;
    this.#block = block;
  }

  /**
   * Connects to a port of the switch (`VirtualSwitch.addPort`), and finds the machine with this IPv4 address,
   * in a network with a prefix of 16 bits.
   * @param others the addresses of the other machines in this network.
   */
  static async open(portSocket: string, address: string, others: readonly string[]): Promise<PortScan> {
    const socket = net.connect(portSocket);
    await new Promise((resolve, reject) => socket.once('connect', resolve).once('error', reject));
    const target = { mac: Buffer.alloc(6), ip: bytesOf(address) };
    const scan = new PortScan(socket, target, freeBlock([address, ...others]));
    const reader = new FrameReader();
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      for (const frame of reader.push(chunk)) scan.#receive(frame.subarray(4));
    });
    const answer = await scan.#catchUp();
    if (answer.kind === 'arp') answer.sender.mac.copy(target.mac);
    return scan;
  }

  /**
   * Returns the TCP ports on which the machine accepts connections. Rejects unless the machine answers for
   * all ports.
   */
  async tcp(): Promise<number[]> {
    const open = new Set<number>();
    const asked = range(1, 65_535);
    await this.#ask(
      asked,
      (port) => encodeTcp(this.#ownHost(0), this.#target, { from: ownPort, to: port }, tcpFlags.syn),
      (packet) => {
        if (packet.kind !== 'tcp') return null;
        if ((packet.flags & tcpFlags.synAck) === tcpFlags.synAck) {
          open.add(packet.port);
          this.#send(
            encodeTcp(this.#ownHost(0), this.#target, { from: ownPort, to: packet.port }, tcpFlags.reset),
          );
        }
        return packet.port;
      },
      'every TCP port',
    );
    return [...open].sort((a, b) => a - b);
  }

  /** Tries these UDP ports, and returns the ports that the machine never reports as closed. */
  async udp(ports: readonly number[]): Promise<number[]> {
    let left: readonly number[] = ports;
    for (let round = 0; round < rounds; round += 1) {
      // Use other addresses in each round, because Linux may have withheld answers to the earlier addresses.
      const encode = (port: number, index: number): Buffer => {
        const own = this.#ownHost(1 + round * addressesPerRound + Math.floor(index / portsPerAddress));
        return encodeUdp(own, this.#target, { from: ownPort, to: port });
      };
      const closed = (packet: Packet): number | null => (packet.kind === 'unreachable' ? packet.port : null);
      left = [...(await this.#askOnce(left, encode, closed, udpPace))];
    }
    return [...left].sort((a, b) => a - b);
  }

  close(): void {
    this.#socket.destroy();
  }

  /**
   * Sends a packet to every port, and again to ports that have not answered, because a slow machine loses
   * many packets. Throws when some ports never answer.
   */
  async #ask(
    ports: readonly number[],
    encode: (port: number) => Buffer,
    answered: (packet: Packet) => number | null,
    what: string,
  ): Promise<void> {
    let left: readonly number[] = ports;
    for (let silent = 0; silent < silentRounds && left.length > 0;) {
      const remaining = await this.#askOnce(left, encode, answered, tcpPace);
      silent = remaining.size < left.length ? 0 : silent + 1;
      left = [...remaining];
    }
    if (left.length > 0)
      throw new Error(
        `the machine does not answer for ${what}: ${left.length} are silent, such as ${left[0]}`,
      );
  }

  /**
   * Sends one packet to every port.
   * @returns the ports that have not answered.
   */
  async #askOnce(
    ports: readonly number[],
    encode: (port: number, index: number) => Buffer,
    answered: (packet: Packet) => number | null,
    pace: typeof tcpPace,
  ): Promise<Set<number>> {
    const left = new Set(ports);
    const hear = (packet: Packet): void => {
      const port = answered(packet);
      if (port !== null) left.delete(port);
    };
    this.#listeners.add(hear);
    for (const [index, port] of ports.entries()) {
      this.#send(encode(port, index));
      if (index % pace.burst === pace.burst - 1)
        await Promise.all([pause(pace.milliseconds), this.#catchUp()]);
    }
    await pause(settleMilliseconds);
    this.#listeners.delete(hear);
    return left;
  }

  /** Returns one of the scan's many addresses, which are all on the machine's link. */
  #ownHost(index: number): Host {
    const ip = Buffer.from(this.#target.ip);
    ip[2] = this.#block + Math.floor(index / 250);
    ip[3] = 1 + (index % 250);
    return { mac, ip };
  }

  #receive(frame: Buffer): void {
    const packet = decodePacket(frame);
    if (packet === null) return;
    if (packet.kind === 'arp' && packet.isRequest && this.#isOwn(packet.wanted))
      this.#send(encodeArp({ mac, ip: packet.wanted }, packet.sender, packet.wanted));
    if (packet.kind !== 'arp' && !packet.from.equals(this.#target.ip)) return;
    for (const hear of this.#listeners) hear(packet);
  }

  #isOwn(ip: Buffer): boolean {
    const isInBlock = ip[2]! >= this.#block && ip[2]! < this.#block + blockSize;
    return ip.subarray(0, 2).equals(this.#target.ip.subarray(0, 2)) && isInBlock;
  }

  /**
   * Waits until the machine has handled all packets that were sent so far, and returns its answer to an ARP
   * request. Without this, packets would queue up for a slow machine, and its answers would come too late.
   */
  #catchUp(): Promise<Packet> {
    const { promise, resolve, reject } = Promise.withResolvers<Packet>();
    const { ip } = this.#target;
    const hear = (packet: Packet): void => {
      if (packet.kind === 'arp' && !packet.isRequest && packet.sender.ip.equals(ip)) resolve(packet);
    };
    const ask = (): void => this.#send(encodeArp(this.#ownHost(0), null, ip));
    const asking = setInterval(ask, arpEveryMilliseconds);
    const limit = setTimeout(
      () => reject(new Error('the machine does not answer on the link')),
      arpLimitMilliseconds,
    );
    this.#listeners.add(hear);
    ask();
    return promise.finally(() => {
      clearInterval(asking);
      clearTimeout(limit);
      this.#listeners.delete(hear);
    });
  }

  #send(frame: Buffer): void {
    if (!this.#socket.destroyed) this.#socket.write(encodeFrame(frame));
  }
}

/**
 * Finds a block of addresses that none of the machines uses, and returns the third byte of its first address.
 */
function freeBlock(addresses: readonly string[]): number {
  const taken = addresses.map((address) => Math.floor(bytesOf(address)[2]! / blockSize));
  for (let block = 1; ; block += 1) if (!taken.includes(block)) return block * blockSize;
}

export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, index) => from + index);
}
