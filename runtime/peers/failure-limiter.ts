/**
 * Slows down attempts to guess the enrolment secret or an operator's key. A source (an IPv4 address or an
 * IPv6 network) may fail `burst` times in quick succession. After that, the source may try again only when
 * one of its failures has expired ("is forgiven"). A second limit of this kind applies to all sources
 * together. Members are not affected, because they show certificates. The number of remembered sources is
 * limited.
 */

import { monotonicNow } from '../base/host/time.ts';
import { plainAddress } from '../base/ip-address.ts';

export interface Allowance {
  /** Failures before the source is slowed down. */
  readonly burst: number;
  /** The time after which one failure is forgiven. */
  readonly forgiveMilliseconds: number;
}

/**
 * A machine that is configured with a wrong secret tries at most once a second. It stays below this limit,
 * and so always learns that its secret is wrong.
 */
const perSource: Allowance = { burst: 30, forgiveMilliseconds: 500 };
const together: Allowance = { burst: 500, forgiveMilliseconds: 50 };
const maxSources = 4_096;

interface Account {
  failures: number;
  at: number;
}

export class FailureLimiter {
  readonly #now: () => number;
  readonly #accounts = new Map<string, Account>();
  readonly #all: Account = { failures: 0, at: 0 };

  /** @param now the monotonic time in milliseconds */
  constructor(now: () => number = () => monotonicNow()) {
    this.#now = now;
  }

  /** Records a handshake from this address that failed because of a wrong secret or an unknown key. */
  failed(address: string): void {
    const source = sourceOf(address);
    const account = this.#accounts.get(source) ?? { failures: 0, at: this.#now() };
    // Move the source to the end of the map, because the source that failed longest ago is forgotten first.
    this.#accounts.delete(source);
    this.#accounts.set(source, account);
    this.#add(account, perSource);
    this.#add(this.#all, together);
    const [oldest] = this.#accounts.keys();
    if (this.#accounts.size > maxSources && oldest !== undefined) this.#accounts.delete(oldest);
  }

  /** Whether the next attempt from this address must be refused without being checked. */
  isSlowed(address: string): boolean {
    const account = this.#accounts.get(sourceOf(address));
    const isOver = (each: Account, allowance: Allowance): boolean =>
      // Refuse until one whole failure is forgiven, not only a part of it.
      this.#left(each, allowance) > allowance.burst - 1;
    return isOver(this.#all, together) || (account !== undefined && isOver(account, perSource));
  }

  #add(account: Account, allowance: Allowance): void {
    account.failures = Math.min(allowance.burst, this.#left(account, allowance) + 1);
    account.at = this.#now();
  }

  /** Failures that are not forgiven yet. */
  #left({ failures, at }: Account, { forgiveMilliseconds }: Allowance): number {
    return Math.max(0, failures - (this.#now() - at) / forgiveMilliseconds);
  }
}

/**
 * The key under which failures are counted. It is the /64 network for IPv6, because a machine can use any
 * address in it.
 */
export function sourceOf(address: string): string {
  const plain = plainAddress(address);
  if (!plain.includes(':')) return plain;
  const [head = '', tail = ''] = (plain.split('%')[0] ?? '').split('::');
  const groups = head === '' ? [] : head.split(':');
  const missing = 8 - groups.length - (tail === '' ? 0 : tail.split(':').length);
  const all = [...groups, ...Array.from({ length: Math.max(0, missing) }, () => '0'), ...tail.split(':')];
  return `${all.slice(0, 4).join(':')}::/64`;
}
