/** Random tokens that expire, for links and sessions. They exist only in the memory of this node. */
import { hash } from 'node:crypto';
import type { MonotonicClock } from '../../base/clock.ts';
import { randomBytes } from '../../base/host/random.ts';
import type { UserInfo } from '../../kubernetes/api/user.ts';

export interface Grant {
  readonly user: UserInfo;
  /** The credential for the Kubernetes API that asked for the link. Null for an operator. */
  readonly credential: { readonly owner: string; readonly isValid: () => Promise<boolean> } | null;
  /** Whether the people behind the link are still in the team. This needs no quorum. */
  readonly isInTeam?: () => boolean;
}

interface Entry {
  readonly grant: Grant;
  readonly endMilliseconds: number;
}

/** Operators have this many tokens, and so have all other users together. A further one ends an old one. */
export const maxTokens = 64;

export class Tokens {
  readonly #clock: MonotonicClock;
  /** By the digest of the token, so that the time of a lookup reveals nothing. */
  readonly #entries = new Map<string, Entry>();

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  add(grant: Grant, milliseconds: number): string {
    this.#makeRoom(grant);
    const token = randomBytes(18).toString('base64url');
    this.#entries.set(hash('sha256', token), { grant, endMilliseconds: this.#clock.now() + milliseconds });
    return token;
  }

  find(token: string): Grant | null {
    const entry = this.#entries.get(hash('sha256', token));
    if (entry?.grant.isInTeam?.() === false) return null;
    return entry !== undefined && this.#clock.now() < entry.endMilliseconds ? entry.grant : null;
  }

  /** Like `find`, but also ends the token. */
  take(token: string): Grant | null {
    const grant = this.find(token);
    this.#entries.delete(hash('sha256', token));
    return grant;
  }

  /** Ends the oldest token of the user who has the most, so that one user cannot sign the others out. */
  #makeRoom({ credential }: Grant): void {
    for (const [key, { endMilliseconds }] of this.#entries)
      if (endMilliseconds <= this.#clock.now()) this.#entries.delete(key);
    const rivals = [...this.#entries].filter(([, { grant }]) => !grant.credential === !credential);
    if (rivals.length < maxTokens) return;
    const byOwner = Map.groupBy(rivals, ([, { grant }]) => grant.credential?.owner ?? grant.user.name);
    const [most = []] = [...byOwner.values()].sort((one, other) => other.length - one.length);
    this.#entries.delete(most[0]?.[0] ?? '');
  }
}
