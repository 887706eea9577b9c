/**
 * Sends and receives multicast DNS on one link. Packets that are too long or exceed the rate limit are
 * dropped without being decoded, because decoding runs on the core thread and would delay heartbeats.
 */
import type { RemoteInfo, Socket } from 'node:dgram';
import { createSocket } from '../../base/host/names.ts';
import { monotonicNow } from '../../base/host/time.ts';
import { isLinkLocal } from '../../peers/address-book.ts';
import { packetLimitBytes } from './announcement.ts';
import type { Link } from './links.ts';

/** Answers go to this port and come from it. Answers from other ports must be ignored (RFC 6762, 6). */
const port = 5353;
const groups = { IPv4: '224.0.0.251', IPv6: 'ff02::fb' } as const;
const timeToLive = 255;
/**
 * Maximum number of packets, from all senders together, that are accepted in a second. The devices of a large
 * link send far fewer.
 */
const maxPacketsPerSecond = 200;
/**
 * Maximum number of packets from one sender that are accepted in a second, so that a noisy machine does not
 * crowd out the others. The limit is this high because several agents may share an address.
 */
const maxPacketsPerSender = 40;

export interface SocketOptions extends Pick<Link, 'family' | 'multicastInterface'> {
  /** Whether to accept questions of plain DNS clients, which come from other ports. Default: false. */
  readonly answersOneShot?: boolean;
  /** Whether to leave packets for the machine's own IPv4 addresses to other sockets. Default: false. */
  readonly hearsOnlyGroup?: boolean;
}

/** @param reply sends to a plain DNS client alone; null for other senders */
type OnPacket = (bytes: Uint8Array, sender: string, reply: ((bytes: Uint8Array) => void) | null) => void;

export class MdnsSocket {
  readonly #link: SocketOptions;
  readonly #socket: Socket;
  #bound = false;
  #closed = false;
  #secondBegan = Number.NEGATIVE_INFINITY;
  /** Number of packets accepted in this second, by sender. */
  readonly #taken = new Map<string, number>();
  #packets = 0;

  /**
   * @param onReady called when the socket can send
   * @param onPacket gets each accepted packet with its sender's address; an IPv6 address includes the zone
   */
  constructor(link: SocketOptions, onReady: () => void, onPacket: OnPacket) {
    this.#link = link;
    const v6 = link.family === 'IPv6';
    this.#socket = createSocket({ type: v6 ? 'udp6' : 'udp4', reuseAddr: true, ipv6Only: v6 });
    // An error is expected when a link goes away: `mdns.ts` then closes this socket.
    this.#socket.on('error', () => {});
    this.#socket.on('message', (bytes, from) => {
      const reply = (answer: Uint8Array) => this.#socket.send(answer, from.port, from.address, () => {});
      if (!this.#closed && this.#takes(bytes, from))
        onPacket(bytes, from.address, from.port === port ? null : reply);
    });
    this.#socket.bind(port, v6 ? '::' : link.hearsOnlyGroup ? groups.IPv4 : '0.0.0.0', () => {
      this.#bound = true;
      onReady();
    });
  }

  send(bytes: Uint8Array): void {
    if (!this.#bound || this.#closed || !this.#join()) return;
    this.#socket.send(bytes, port, groups[this.#link.family], () => {});
  }

  /** @param lastWords a packet to send before the socket closes */
  close(lastWords?: Uint8Array): void {
    if (this.#closed) return;
    const canSpeak = lastWords !== undefined && this.#bound && this.#join();
    this.#closed = true;
    if (canSpeak) this.#socket.send(lastWords, port, groups[this.#link.family], () => this.#socket.close());
    else this.#socket.close();
  }

  /**
   * Joins the multicast group before each packet is sent, because an interface that was removed and added
   * again is no longer in the group. Returns false if the interface does not exist.
   */
  #join(): boolean {
    const { family, multicastInterface } = this.#link;
    try {
      this.#socket.setMulticastInterface(multicastInterface);
      this.#socket.setMulticastTTL(timeToLive);
      this.#socket.addMembership(groups[family], multicastInterface);
      return true;
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
    }
  }

  #takes(bytes: Uint8Array, from: RemoteInfo): boolean {
    if (bytes.length > packetLimitBytes || from.port === 0) return false;
    if (from.port !== port && !this.#link.answersOneShot) return false;
    // Accept IPv6 packets only from link-local addresses. Routers do not forward such packets, so the sender
    // is on one of this machine's links.
    if (this.#link.family === 'IPv6' && !isLinkLocal(from.address)) return false;
    const now = monotonicNow();
    if (now - this.#secondBegan >= 1_000) {
      this.#secondBegan = now;
      this.#packets = 0;
      this.#taken.clear();
    }
    const taken = this.#taken.get(from.address) ?? 0;
    if (this.#packets >= maxPacketsPerSecond || taken >= maxPacketsPerSender) return false;
    this.#packets += 1;
    this.#taken.set(from.address, taken + 1);
    return true;
  }
}
