/** Keeps a responder on each IPv4 network of this machine, while there are names to answer. */
import type { Clock } from '../../base/clock.ts';
import { overlap, readAddressRange } from '../../base/cluster-network.ts';
import { setImmediate } from '../../base/host/time.ts';
import { MdnsSocket } from '../../cluster/discovery/mdns-socket.ts';
import { ownNetworks } from '../../cluster/discovery/own-networks.ts';
import type { LocalName } from './plan-names.ts';
import { type NameOwner, Responder } from './responder.ts';

export class Links {
  /** By this machine's address with its prefix length. */
  readonly #open = new Map<string, { readonly socket: MdnsSocket; readonly responder: Responder }>();
  readonly #isMember: (address: string) => boolean;
  readonly #clock: Clock;

  constructor(isMember: (address: string) => boolean, clock: Clock) {
    this.#isMember = isMember;
    this.#clock = clock;
  }

  /** Call this once a second. */
  tick(names: ReadonlyMap<string, LocalName>): void {
    for (const { responder } of this.#open.values()) responder.tick(names);
    this.#keep(names.size === 0 ? [] : ownNetworks());
  }

  /** A device on any link has the name for the pods too. Without links, the cluster has all names. */
  readonly ownerOf = (name: string): NameOwner => {
    const owners = [...this.#open.values()].map(({ responder }) => responder.ownerOf(name));
    if (owners.includes('device')) return 'device';
    return owners.includes(null) ? null : 'cluster';
  };

  warnings(): readonly string[] {
    return [...new Set([...this.#open.values()].flatMap(({ responder }) => responder.warnings()))];
  }

  close(): void {
    this.#keep([]);
  }

  #keep(wanted: readonly string[]): void {
    for (const [cidr, { socket }] of this.#open) {
      if (wanted.includes(cidr)) continue;
      // Let the withdrawals leave first.
      setImmediate(() => socket.close());
      this.#open.delete(cidr);
    }
    for (const cidr of wanted) if (!this.#open.has(cidr)) this.#open.set(cidr, this.#listen(cidr));
  }

  #listen(cidr: string) {
    const responder = new Responder((bytes) => socket.send(bytes), this.#clock);
    const network = readAddressRange(cidr);
    const socket: MdnsSocket = new MdnsSocket(
      { family: 'IPv4', multicastInterface: cidr.split('/')[0] ?? '', answersOneShot: true },
      () => {},
      (bytes, sender, reply) => {
        // Each socket gets the packets of all links, and also forged ones from beyond a router.
        const from = readAddressRange(`${sender}/32`);
        if (network && from && overlap(network, from))
          responder.receive(bytes, this.#isMember(sender), reply);
      },
    );
    return { socket, responder };
  }
}
