/**
 * Finds the address at which other members reach this node: the local address of their last connection, as
 * long as the machine has that address.
 */

import { plainAddress } from '../../base/ip-address.ts';
import { addressForOthers, isLinkLocal } from '../../peers/address-book.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { ownHosts } from '../../peers/own-hosts.ts';

export class OwnAddress {
  readonly #listenAddress: string;
  readonly #port: number;
  #seen: string | null = null;

  constructor(listenAddress: string, port: number) {
    this.#listenAddress = listenAddress;
    this.#port = port;
  }

  /**
   * Records the local address of a peer's connection. A link-local address never replaces a recorded address,
   * because link-local addresses work only on the same link.
   */
  see(localAddress: string | undefined): void {
    if (localAddress === undefined || (isLinkLocal(localAddress) && this.#seen !== null)) return;
    this.#seen = addressForOthers(localAddress);
  }

  /**
   * Returns `host:port`. The host is only a guess if no peer has connected yet, or if the machine has lost
   * the address that the peer used.
   */
  current(): string {
    const own = ownHosts();
    const host = this.#seen !== null && own.includes(this.#seen) ? this.#seen : this.#guess(own);
    return formatEndpoint({ host, port: this.#port });
  }

  #guess(own: readonly string[]): string {
    const listen = plainAddress(this.#listenAddress);
    if (listen !== '::' && listen !== '0.0.0.0') return addressForOthers(listen);
    return bestHost(own);
  }
}

/** Each card also has a link-local IPv4 address, which is its only one without a DHCP server. */
export function bestHost(own: readonly string[]): string {
  const reachable = own.filter((host) => host !== '::1' && !host.startsWith('127.'));
  return (
    reachable.find((host) => !host.includes(':') && !host.startsWith('169.254.')) ??
    reachable.find((host) => !host.includes(':')) ??
    reachable.find((host) => !isLinkLocal(host)) ??
    reachable[0] ??
    '127.0.0.1'
  );
}
