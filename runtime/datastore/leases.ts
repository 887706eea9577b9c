/**
 * Decides when leases expire. Only the leader measures their time, with its own monotonic clock. A lease ends
 * only through a log entry that the leader proposes, so all replicas agree on when it ends. A new leader
 * restarts the TTL of every lease, so a lease may live longer than granted, but never shorter.
 */
import type { StoreClock } from './clock.ts';
import type { StoredLease } from './state-machine/reading.ts';

export interface LeaseDependencies {
  readonly clock: StoreClock;
  /** The current term if this node is the leader, else null. */
  leadingTerm(): number | null;
  /** A counter that increases with every change of the stored leases. */
  changes(): number;
  stored(): readonly StoredLease[];
  /** Proposes to end a lease. */
  revoke(lease: StoredLease): Promise<unknown>;
}

interface Counted {
  readonly lease: StoredLease;
  /** The expiry time, in milliseconds on the monotonic clock. */
  ends: number;
  ending: boolean;
}

export class Leases {
  readonly #around: LeaseDependencies;
  readonly #counted = new Map<number, Counted>();
  #term: number | null = null;
  #changes = -1;

  constructor(around: LeaseDependencies) {
    this.#around = around;
  }

  /** Changes whenever `check` has something new to count. */
  get version(): string {
    const term = this.#around.leadingTerm();
    return term === null ? '' : `${term} ${this.#around.changes()}`;
  }

  /** Ends expired leases. Returns the milliseconds until the next expiry; at most 0 while a lease ends. */
  check(): number {
    if (!this.#isCounting()) return Infinity;
    const now = this.#around.clock.now();
    let next = Infinity;
    for (const counted of this.#counted.values()) {
      next = Math.min(next, counted.ends - now);
      if (counted.ending || now < counted.ends) continue;
      counted.ending = true;
      this.#around.revoke(counted.lease).then(
        () => {},
        () => {
          // The proposal failed. This node tries again, or the next leader does.
          counted.ending = false;
        },
      );
    }
    return next;
  }

  /**
   * Renews a lease for its full TTL, counted from `since`. Returns null if this node is not the leader, or if
   * the lease does not exist or is being ended. Between `since` and this call, the caller must have confirmed
   * that this node is still the leader.
   */
  renew(id: number, since: number): number | null {
    const counted = this.#find(id);
    if (counted === null || counted.ending) return null;
    counted.ends = Math.max(counted.ends, since + counted.lease.seconds * 1000);
    return counted.lease.seconds;
  }

  /** Seconds left; null if the lease does not exist or this node is not the leader. */
  remaining(id: number): number | null {
    const counted = this.#find(id);
    return counted === null ? null : Math.max(0, (counted.ends - this.#around.clock.now()) / 1000);
  }

  #find(id: number): Counted | null {
    return this.#isCounting() ? (this.#counted.get(id) ?? null) : null;
  }

  /**
   * Brings the expiry times in memory up to date with the stored leases. Returns false if this node is not
   * the leader.
   */
  #isCounting(): boolean {
    const term = this.#around.leadingTerm();
    if (term !== this.#term) {
      this.#counted.clear();
      this.#changes = -1;
      this.#term = term;
    }
    if (term === null) return false;
    const changes = this.#around.changes();
    if (changes !== this.#changes) this.#follow();
    this.#changes = changes;
    return true;
  }

  #follow(): void {
    const stored = new Map(this.#around.stored().map((lease) => [lease.id, lease]));
    for (const [id, { lease }] of this.#counted)
      if (stored.get(id)?.granted !== lease.granted) this.#counted.delete(id);
    const now = this.#around.clock.now();
    for (const lease of stored.values()) {
      if (this.#counted.has(lease.id)) continue;
      this.#counted.set(lease.id, { lease, ends: now + lease.seconds * 1000, ending: false });
    }
  }
}
