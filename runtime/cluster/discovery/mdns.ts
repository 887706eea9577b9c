/**
 * Discovery by multicast DNS for the node's whole life. The node announces itself on every link where it
 * listens, and hears the announcements of others. A hint has the sender's address, because that address works
 * on this link. If a reflector has passed the packet on from another link, the hint has an address from the
 * packet instead. The links are checked every second, so a new address is announced at once.
 */
import { machineInterfaces } from '../../base/cluster-network.ts';
import { os } from '../../base/host/system.ts';
import { clearInterval, clearTimeout, monotonicNow, setInterval, setTimeout } from '../../base/host/time.ts';
import { recentResults } from '../../base/recent-results.ts';
import {
  type Announcement,
  encodeAnnouncement,
  encodeFarewell,
  encodeQuestion,
  encodeServiceList,
  type HeardPacket,
  type LinkAddresses,
  readAddresses,
  readPacket,
} from './announcement.ts';
import type { Hint, HintSource } from './hints.ts';
import { findLinks, type Link, type LinkChoice } from './links.ts';
import { MdnsSocket } from './mdns-socket.ts';

const lookMilliseconds = 1_000;
/**
 * While no peer is missing, the node announces itself once in this many rounds. There is one round a second.
 */
const calmRounds = 10;
/**
 * On a new link, the announcement is repeated for this many rounds, because a link that has just come up
 * loses the first packets.
 */
const repeatedRounds = 3;
/** The shortest time between two answers of the same kind on a link (RFC 6762, 6). */
const answerMilliseconds = 1_000;

export interface MdnsOptions {
  readonly own: Announcement;
  readonly links: LinkChoice;
}

/** A full cache is cleared, so that a flood of different packets cannot fill the memory. */
const maxPackets = 128;

/** Starts announcing and listening. Only announcements with the name of this node's cluster become hints. */
export function startMdns({ own, links: choice }: MdnsOptions, onHint: (hint: Hint) => void): HintSource {
  const speakers = new Map<string, Speaker>();
  let eager = true;
  let round = 0;
  let repeatUntil = 0;
  const hear = (announcement: Announcement, sender: string, addresses: readonly string[]): void => {
    const { id, clusterName, port } = announcement;
    if (clusterName !== own.clusterName || id === own.id) return;
    for (const host of chooseHosts(sender, addresses))
      onHint({ id, endpoint: { host, port }, origin: 'heard' });
  };
  const look = (): void => {
    round += 1;
    const links = new Map(
      findLinks(machineInterfaces(os.networkInterfaces()), choice).map((link) => [link.key, link]),
    );
    for (const [key, speaker] of speakers) {
      if (links.has(key)) continue;
      speaker.close();
      speakers.delete(key);
    }
    for (const [key, link] of links) {
      speakers.get(key)?.tell(link.addresses);
      if (speakers.has(key)) continue;
      repeatUntil = round + repeatedRounds;
      speakers.set(key, new Speaker(link, own, hear));
    }
    if (!eager && round > repeatUntil && round % calmRounds !== 0) return;
    for (const speaker of speakers.values()) speaker.ask();
  };
  look();
  const timer = setInterval(look, lookMilliseconds);
  return {
    setEager: (value) => {
      eager = value;
    },
    problems: () => [],
    close: () => {
      clearInterval(timer);
      for (const speaker of speakers.values()) speaker.leave();
    },
  };
}

/**
 * Maximum number of addresses that are taken from a packet. The limit keeps a forged packet from making nodes
 * connect to many machines.
 */
const maxPacketAddresses = 2;

/**
 * Returns the hosts to try for an announced node: usually the sender of the packet. A sender that is not
 * among the packet's addresses is a reflector between networks. In that case the packet's addresses are
 * returned, unless all of them are link-local. Link-local addresses are useless behind a reflector.
 */
export function chooseHosts(sender: string, addresses: readonly string[]): readonly string[] {
  const bare = sender.replace(/%.*$/, '');
  const reachable = addresses.filter((address) => !/^(169\.254\.|127\.|::1$|fe[89ab])/i.test(address));
  return addresses.includes(bare) || reachable.length === 0
    ? [sender]
    : reachable.slice(0, maxPacketAddresses);
}

/** Announces and listens on one link. */
class Speaker {
  readonly #own: Announcement;
  readonly #socket: MdnsSocket;
  readonly #question: Uint8Array;
  #addresses: LinkAddresses;
  #announcement: Uint8Array;
  #saidAt = Number.NEGATIVE_INFINITY;
  #listedAt = Number.NEGATIVE_INFINITY;
  #answering: NodeJS.Timeout | null = null;

  constructor(
    link: Link,
    own: Announcement,
    onHeard: (heard: Announcement, sender: string, addresses: readonly string[]) => void,
  ) {
    this.#own = own;
    this.#question = encodeQuestion(own.id);
    this.#addresses = link.addresses;
    this.#announcement = encodeAnnouncement(own, link.addresses);
    const read = packetCache();
    this.#socket = new MdnsSocket(
      link,
      () => this.ask(),
      (bytes, sender) => {
        const { packet, addresses } = read(bytes);
        if (packet?.kind === 'question' && !packet.known.includes(own.id)) this.#answer();
        if (packet?.kind === 'lookup' && packet.id === own.id) this.#answer();
        if (packet?.kind === 'lookup' && packet.id === null) this.#list();
        if (packet?.kind === 'announcement') onHeard(packet.announcement, sender, addresses);
      },
    );
  }

  /** Asks which nodes exist, and announces this node. */
  ask(): void {
    this.#socket.send(this.#question);
    this.#say();
  }

  /** Sets the addresses of the interface, which can change while the link stays. */
  tell(addresses: LinkAddresses): void {
    if (JSON.stringify(addresses) === JSON.stringify(this.#addresses)) return;
    this.#addresses = addresses;
    this.#announcement = encodeAnnouncement(this.#own, addresses);
  }

  /** Closes the socket without a farewell, because the link is gone. */
  close(): void {
    if (this.#answering !== null) clearTimeout(this.#answering);
    this.#socket.close();
  }

  /** Closes the socket with a farewell, because the node stops. */
  leave(): void {
    if (this.#answering !== null) clearTimeout(this.#answering);
    this.#socket.close(encodeFarewell(this.#own, this.#addresses));
  }

  /**
   * Answers a question with an announcement, at most once a second on the link, however many machines ask.
   * All of them hear the same answer.
   */
  #answer(): void {
    if (this.#answering !== null) return;
    const wait = this.#saidAt + answerMilliseconds - monotonicNow();
    if (wait <= 0) this.#say();
    else this.#answering = setTimeout(() => this.#say(), wait);
  }

  /** Sends the list of services, at most once a second. */
  #list(): void {
    const now = monotonicNow();
    if (now - this.#listedAt < answerMilliseconds) return;
    this.#listedAt = now;
    this.#socket.send(encodeServiceList());
  }

  #say(): void {
    if (this.#answering !== null) clearTimeout(this.#answering);
    this.#answering = null;
    this.#saidAt = monotonicNow();
    this.#socket.send(this.#announcement);
  }
}

interface ReadPacket {
  /** Null if the packet is invalid, or has nothing to do with nodes. */
  readonly packet: HeardPacket | null;
  /** The addresses in an announcement. */
  readonly addresses: readonly string[];
}

/**
 * Remembers what the last packets of multicast DNS have said. Nodes repeat the same few packets every second
 * while a member is missing, and decoding them would take a fifth of the core thread's time.
 */
function packetCache(): (bytes: Uint8Array) => ReadPacket {
  const readText = recentResults(maxPackets, (text: string) => read(Buffer.from(text, 'latin1')));
  return (bytes) => readText(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1'));
}

function read(bytes: Uint8Array): ReadPacket {
  const packet = readPacket(bytes);
  return { packet, addresses: packet?.kind === 'announcement' ? readAddresses(bytes) : [] };
}
