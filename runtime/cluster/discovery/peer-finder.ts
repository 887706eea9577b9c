/**
 * Finds this member's peers again after their addresses have changed. It connects to the endpoints that
 * discovery has found. An endpoint gets into the address book only after the node there has proved its
 * identity with its certificate. So a wrong or hostile endpoint costs only an attempt.
 */

import { everySecond } from '../../base/every-second.ts';
import { monotonicNow } from '../../base/host/time.ts';
import { plainAddress } from '../../base/ip-address.ts';
import type { Log } from '../../base/logging/log.ts';
import type { AddressBook } from '../../peers/address-book.ts';
import { alpn } from '../../peers/alpn.ts';
import { dialMember } from '../../peers/dial.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import type { Credentials } from '../../peers/trust.ts';
import type { Candidate, Candidates } from './candidates.ts';
import { type Attempt, chooseProbes } from './choose-probes.ts';

/**
 * After a peer goes missing, the finder searches often for this long. Later it searches rarely, because a
 * peer that was off announces itself when it comes back.
 */
const eagerMilliseconds = 60_000;
const farewellMilliseconds = 2_000;

export interface PeerFinderOptions {
  readonly credentials: Credentials;
  /** The random name that this agent process has chosen for itself. */
  readonly instance: string;
  readonly book: AddressBook;
  readonly candidates: Candidates;
  /** Returns `cluster.address`. Discovery may list it, but it is no member's own address. */
  readonly floatingHost?: () => string | undefined;
  readonly log: Log;
  /** Called in every round. `eager` is true if discovery should search more often. */
  readonly onEager: (eager: boolean) => void;
}

export class PeerFinder {
  readonly #options: PeerFinderOptions;
  readonly #attempts = new Map<string, Attempt>();
  readonly #probing = new Set<string>();
  readonly #stopRounds: () => void;
  #missing: readonly string[] = [];
  #eagerUntil = 0;
  #closed = false;

  constructor(options: PeerFinderOptions) {
    this.#options = options;
    this.#stopRounds = everySecond(() => this.#round());
  }

  close(): void {
    this.#closed = true;
    this.#stopRounds();
  }

  #round(): void {
    const { book, candidates, credentials, onEager } = this.#options;
    const now = monotonicNow();
    const missing = book.missing().filter((id) => id !== credentials.nodeId);
    if (missing.some((id) => !this.#missing.includes(id))) this.#eagerUntil = now + eagerMilliseconds;
    this.#missing = missing;
    const eager = missing.length > 0 && now < this.#eagerUntil;
    onEager(eager);
    const current = candidates.current(now);
    this.#forget(current);
    const probes = chooseProbes({
      candidates: current.filter(({ key }) => !this.#probing.has(key)),
      missing,
      isMember: (id) => id !== credentials.nodeId && book.has(id),
      knows: (id, endpoint) => book.knows(id, endpoint),
      attempts: this.#attempts,
      eager,
      now,
    });
    for (const candidate of probes) void this.#probe(candidate);
  }

  #forget(current: readonly Candidate[]): void {
    const keys = new Set(current.map(({ key }) => key));
    for (const key of this.#attempts.keys()) if (!keys.has(key)) this.#attempts.delete(key);
  }

  async #probe({ key, endpoint }: Candidate): Promise<void> {
    const { credentials, book, log, instance } = this.#options;
    this.#probing.add(key);
    let answered = false;
    try {
      const { socket, nodeId } = await dialMember(endpoint, alpn.rpc, credentials, null, instance);
      const isFloating = plainAddress(socket.remoteAddress ?? '') === this.#options.floatingHost?.();
      // Close the connection properly. Otherwise the other side would report an unknown client that
      // disconnected during the handshake.
      socket.end();
      socket.setTimeout(farewellMilliseconds, () => socket.destroy());
      answered = true;
      // The endpoint may be this node's own.
      if (!this.#closed && !isFloating && nodeId !== credentials.nodeId) {
        if (!book.knows(nodeId, endpoint))
          log.info({ id: nodeId, address: formatEndpoint(endpoint) }, 'found a member at a new address');
        book.confirm(nodeId, endpoint);
      }
    } catch {
      // The machine is off, is unknown, or belongs to another cluster. The endpoint is tried again later,
      // because another machine may get the address.
    }
    this.#probing.delete(key);
    this.#attempts.set(key, { at: monotonicNow(), answered });
  }
}
