/**
 * The last known addresses of nodes. Addresses are hints: a peer is identified by its key, so a wrong address
 * only costs a failed attempt. Several addresses are kept for each node. The first one is dialled next. An
 * address comes from the cluster's state, or from a peer that has proved its identity at that address.
 * Addresses never come from unauthenticated messages, such as those in `cluster/discovery/`.
 */
import { plainAddress } from '../base/ip-address.ts';
import type { NodeId } from '../raft/types.ts';
import type { Endpoint } from './endpoint.ts';

export const defaultPeerPort = 7443;
const maxHints = 4;

export class AddressBook {
  readonly #hints = new Map<NodeId, Endpoint[]>();
  /** Nodes that answered when they were last dialled. */
  readonly #reached = new Set<NodeId>();

  /**
   * Adds an address from the cluster's state at the front of the list. A link-local address goes last,
   * because it may belong to another link.
   */
  add(id: NodeId, endpoint: Endpoint): void {
    if (isLinkLocal(endpoint.host)) this.addLast(id, endpoint);
    else this.#hints.set(id, [endpoint, ...this.#without(id, endpoint)].slice(0, maxHints));
  }

  /**
   * Adds an address at the end of the list, because the addresses already in the list are more reliable. If
   * the node already has `maxHints` addresses, the new one is dropped.
   */
  addLast(id: NodeId, endpoint: Endpoint): void {
    const known = this.#hints.get(id) ?? [];
    if (known.length < maxHints && !this.knows(id, endpoint)) this.#hints.set(id, [...known, endpoint]);
  }

  /**
   * Moves an address to the front, because the node has just answered there. A link-local IPv6 address goes
   * second if another address works, because link-local addresses are hard to read and of no use to other
   * machines.
   */
  confirm(id: NodeId, endpoint: Endpoint): void {
    const others = this.#without(id, endpoint);
    const [first] = others;
    const second =
      first !== undefined &&
      this.#reached.has(id) &&
      isLinkLocal(endpoint.host) &&
      this.#hints.get(id)?.[0] === first;
    const hints = second ? [first, endpoint, ...others.slice(1)] : [endpoint, ...others];
    this.#hints.set(id, hints.slice(0, maxHints));
    this.#reached.add(id);
  }

  /** Moves an address to the end, because it did not work. */
  demote(id: NodeId, endpoint: Endpoint): void {
    const first = this.first(id);
    // If the node has answered at another address meanwhile, it still counts as reached.
    if (first === null || sameEndpoint(first, endpoint)) this.#reached.delete(id);
    if (this.knows(id, endpoint)) this.#hints.set(id, [...this.#without(id, endpoint), endpoint]);
  }

  first(id: NodeId): Endpoint | null {
    return this.#hints.get(id)?.[0] ?? null;
  }

  /** The first address of a node that answered when it was last dialled; null for every other node. */
  confirmed(id: NodeId): Endpoint | null {
    return this.#reached.has(id) ? this.first(id) : null;
  }

  knows(id: NodeId, endpoint: Endpoint): boolean {
    return this.#hints.get(id)?.some((hint) => sameEndpoint(hint, endpoint)) ?? false;
  }

  has(id: NodeId): boolean {
    return this.#hints.has(id);
  }

  /** Nodes that did not answer when they were last dialled, and nodes that were never dialled. */
  missing(): NodeId[] {
    return [...this.#hints.keys()].filter((id) => !this.#reached.has(id));
  }

  entries(): { id: NodeId; endpoint: Endpoint }[] {
    return [...this.#hints].flatMap(([id, hints]) => hints.map((endpoint) => ({ id, endpoint })));
  }

  #without(id: NodeId, endpoint: Endpoint): Endpoint[] {
    return (this.#hints.get(id) ?? []).filter((hint) => !sameEndpoint(hint, endpoint));
  }
}

export function sameEndpoint(a: Endpoint, b: Endpoint): boolean {
  return a.host === b.host && a.port === b.port;
}

/** Parses `host`, `host:port`, `[v6]` or `[v6]:port`. Returns null for anything else. */
export function parseEndpoint(text: string, defaultPort: number): Endpoint | null {
  const match = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = match?.[3] === undefined ? defaultPort : Number(match[3]);
  return host !== undefined && port <= 65535 ? { host, port } : null;
}

/**
 * Whether an address is in fe80::/10. Such an address is valid on one link only. Its zone names that link
 * (`fe80::1%eth0`).
 */
export function isLinkLocal(host: string): boolean {
  return /^fe[89ab][0-9a-f]:/i.test(host);
}

/**
 * An address in the form that other machines can use: without the zone, which is this machine's own name for
 * the link.
 */
export function addressForOthers(address: string): string {
  return plainAddress(address).replace(/%.*$/, '');
}
