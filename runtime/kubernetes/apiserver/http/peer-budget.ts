/**
 * Limits what the connections of a server hold together. Above the limit, the address that holds the most
 * loses its largest connection, or the oldest of equal ones. Refusing newcomers instead would let one client
 * lock out all others.
 */

export interface Account {
  /** A negative amount is given back. Can evict any connection, even this one, before it returns. */
  readonly charge: (amount: number) => void;
}

interface Holder {
  amount: number;
  readonly evict: () => void;
}

interface Peer {
  amount: number;
  readonly holders: Set<Holder>;
}

interface Connection {
  readonly remoteAddress?: string | undefined;
  destroy(): unknown;
  once(event: 'close', listener: () => void): unknown;
}

export class PeerBudget {
  readonly #limit: number;
  readonly #onEvicted: (address: string) => void;
  readonly #peers = new Map<string, Peer>();
  #total = 0;

  constructor(limit: number, onEvicted: (address: string) => void = () => {}) {
    this.#limit = limit;
    this.#onEvicted = onEvicted;
  }

  /** When the connection closes, its account gives everything back, and ignores later charges. */
  open(connection: Connection): Account {
    const address = connection.remoteAddress ?? '';
    const peer = this.#peers.get(address) ?? { amount: 0, holders: new Set<Holder>() };
    const add = (amount: number): void => {
      holder.amount += amount;
      peer.amount += amount;
      this.#total += amount;
    };
    const close = (): void => {
      if (!peer.holders.delete(holder)) return;
      add(-holder.amount);
      if (peer.holders.size === 0) this.#peers.delete(address);
    };
    const evict = (): void => {
      close();
      connection.destroy();
      this.#onEvicted(address);
    };
    const holder: Holder = { amount: 0, evict };
    peer.holders.add(holder);
    this.#peers.set(address, peer);
    connection.once('close', close);
    return {
      charge: (amount) => {
        if (peer.holders.has(holder)) add(amount);
        while (this.#total > this.#limit) largest(largest(this.#peers.values()).holders).evict();
      },
    };
  }
}

function largest<Item extends { readonly amount: number }>(items: Iterable<Item>): Item {
  return [...items].reduce((best, item) => (item.amount > best.amount ? item : best));
}
