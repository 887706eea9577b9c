/**
 * Decides which machine may act as a node if several machines have that node's identity. A copied memory card
 * has the original's key and certificate. But each agent process, called an instance, gives itself a random
 * name when it starts. While one instance of a node is connected, another one is refused and recorded as a
 * copy.
 */

import { randomBytes } from '../base/host/random.ts';
import { monotonicNow } from '../base/host/time.ts';
import type { NodeId } from '../raft/types.ts';

/**
 * An instance that was silent for this long counts as ended, because a machine that lost power leaves open
 * connections behind.
 */
const silenceMilliseconds = 3_000;
/** A copy is reported for this long after it was last seen. */
const noteMilliseconds = 60_000;

const instancePattern = /^run-([0-9a-f]{16})\.trivet$/;

export function createInstance(): string {
  return randomBytes(8).toString('hex');
}

/** The server name (SNI) by which an instance names itself in the TLS handshake. */
export function serverNameOf(instance: string): string {
  return `run-${instance}.trivet`;
}

/** Returns the name of the instance; empty if the handshake has none. */
export function instanceOf(serverName: string | false | null | undefined): string {
  return instancePattern.exec(serverName || '')?.[1] ?? '';
}

interface Instance {
  readonly instance: string;
  readonly address: string;
  heardAt: number;
  connections: number;
}

/** A machine that was refused because another machine with the same identity is connected. */
export interface Copy {
  readonly id: NodeId;
  /**
   * The address of the refused machine. `original` is the address of the machine that was connected first.
   */
  readonly address: string;
  readonly original: string;
}

export class InstanceGuard {
  /** The name of this process. */
  readonly own = createInstance();
  readonly #now: () => number;
  readonly #instances = new Map<NodeId, Instance>();
  readonly #copies = new Map<NodeId, Copy & { readonly at: number }>();

  /** @param now the monotonic time in milliseconds */
  constructor(now: () => number = () => monotonicNow()) {
    this.#now = now;
  }

  /**
   * Records a new connection from an instance of a node. Returns false if another instance is connected: the
   * caller must then refuse the connection.
   */
  admit(id: NodeId, instance: string, address: string): boolean {
    const now = this.#now();
    const known = this.#instances.get(id);
    if (known === undefined || (known.instance !== instance && this.#isOver(known, now))) {
      this.#instances.set(id, { instance, address, heardAt: now, connections: 1 });
      return true;
    }
    if (known.instance === instance) {
      known.connections += 1;
      known.heardAt = now;
      return true;
    }
    this.#copies.set(id, { id, address, original: known.address, at: now });
    return false;
  }

  heard(id: NodeId, instance: string): void {
    const known = this.#instances.get(id);
    if (known?.instance === instance) known.heardAt = this.#now();
  }

  /** Records the end of a connection. An instance has ended when its last connection has ended. */
  closed(id: NodeId, instance: string): void {
    const known = this.#instances.get(id);
    if (known?.instance === instance) known.connections -= 1;
  }

  /** Whether the dialled peer is a copy: another instance of the same node is connected. */
  isCopy(id: NodeId, instance: string): boolean {
    const known = this.#instances.get(id);
    return known !== undefined && known.instance !== instance && !this.#isOver(known, this.#now());
  }

  /** The copies that were seen recently. */
  copies(): readonly Copy[] {
    const now = this.#now();
    for (const [id, { at }] of this.#copies) if (now - at > noteMilliseconds) this.#copies.delete(id);
    return [...this.#copies.values()];
  }

  #isOver(known: Instance, now: number): boolean {
    return known.connections <= 0 || now - known.heardAt > silenceMilliseconds;
  }
}
