/**
 * The machines that have proved that they know the cluster's secret, each with its last message. The
 * formation of a cluster is decided from this table. The caller passes the time.
 */

import { isLinkLocal } from '../../peers/address-book.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import type { NodeId } from '../../raft/types.ts';
import type { HeardPeer } from '../forming/formation.ts';

/**
 * A machine is ignored if it has sent no message for this long. A slow machine, whose messages come less
 * often, gets more time.
 */
const freshMilliseconds = 4_000;
/** A slow machine is kept for this many times its longest recent pause. */
const margin = 3;
/**
 * The table remembers each machine's longest recent pause between two messages. With each new message, that
 * value is multiplied by this factor, or replaced by the latest pause if the latest pause is longer.
 */
const pauseDecay = 0.9;
/** A longer pause is ignored, because it means that the machine was off, not slow. */
const maxPauseMilliseconds = 60_000;

export interface Heard extends HeardPeer {
  readonly name: string;
  readonly endpoint: Endpoint;
}

export class PeerTable {
  readonly #heard = new Map<
    NodeId,
    { readonly peer: Heard; readonly at: number; readonly pauseMilliseconds: number }
  >();

  /**
   * Records a machine's message. Returns true if the message contains news: the machine is new, has joined a
   * cluster, or has heard other blank machines.
   */
  hear(peer: Heard, now: number): boolean {
    const heard = this.#heard.get(peer.id);
    const known = heard?.peer;
    // A machine may be heard at several addresses. Keep the one that is not link-local, because only that one
    // is useful to others.
    const isWorse =
      heard !== undefined &&
      now - heard.at < this.patience(peer.id) &&
      isLinkLocal(peer.endpoint.host) &&
      !isLinkLocal(heard.peer.endpoint.host);
    this.#heard.set(peer.id, {
      peer: isWorse ? { ...peer, endpoint: heard.peer.endpoint } : peer,
      at: now,
      pauseMilliseconds: heard === undefined ? 0 : pauseAfter(heard, now),
    });
    return known?.clusterId !== peer.clusterId || known.blanks.join() !== peer.blanks.join();
  }

  /** How long a machine stays in the table after its last message. */
  patience(id: NodeId): number {
    return Math.max(freshMilliseconds, margin * (this.#heard.get(id)?.pauseMilliseconds ?? 0));
  }

  forget(id: NodeId): void {
    this.#heard.delete(id);
  }

  /** The machines that were heard lately, sorted by id. */
  fresh(now: number): Heard[] {
    return [...this.#heard.values()]
      .filter(({ peer, at }) => now - at < this.patience(peer.id))
      .map(({ peer }) => peer)
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }
}

function pauseAfter(heard: { readonly at: number; readonly pauseMilliseconds: number }, now: number): number {
  const pause = now - heard.at;
  return pause > maxPauseMilliseconds ? 0 : Math.max(pause, pauseDecay * heard.pauseMilliseconds);
}
