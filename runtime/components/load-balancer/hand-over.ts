/**
 * Gives up the addresses of a node that is about to restart, without cutting a request. The node first
 * ignores new connections, and finishes the open ones. Visitors repeat their first packet, and reach the next
 * holder.
 */

import { byFamily, type Family } from '../../kubernetes/network/addresses.ts';
import type { Wanted } from './floating/address-keeper.ts';

export interface HandOverOptions {
  readonly now: () => number;
  /** The time for open requests. */
  readonly finishMilliseconds: number;
  readonly writeRules: (rules: string) => Promise<unknown>;
}

/**
 * The kernel ends the rule by itself this long after the hand-over, so that a crash leaves no address deaf.
 */
const afterSeconds = 4;

export class HandOver {
  readonly #options: HandOverOptions;
  #releaseAtMilliseconds: number | null = null;

  constructor(options: HandOverOptions) {
    this.#options = options;
  }

  /** Call this in each tick. Returns `wanted`, but without the leaving addresses once their time is over. */
  apply(wanted: Wanted, leaving: readonly string[]): Wanted {
    const { now, finishMilliseconds, writeRules } = this.#options;
    if (leaving.length === 0) this.#releaseAtMilliseconds = null;
    else if (this.#releaseAtMilliseconds === null) {
      this.#releaseAtMilliseconds = Number.POSITIVE_INFINITY;
      const begin = (): void => {
        this.#releaseAtMilliseconds &&= now() + finishMilliseconds;
      };
      const seconds = Math.ceil(finishMilliseconds / 1_000) + afterSeconds;
      const rules = byFamily(leaving).map(([family, addresses]) => rulesFor(family, addresses, seconds));
      void writeRules(rules.join('')).then(begin, begin);
    }
    if (now() < (this.#releaseAtMilliseconds ?? Number.POSITIVE_INFINITY)) return wanted;
    return new Map(
      [...wanted].map(([address, canServe]) => [address, canServe && !leaving.includes(address)]),
    );
  }
}

function rulesFor(family: Family, addresses: readonly string[], seconds: number): string {
  const table = `${family} trivet-hand-over`;
  return `table ${table}
delete table ${table}
table ${table} {
  set leaving { typeof ${family} daddr; timeout ${seconds}s; elements = { ${addresses.join(', ')} }; }
  chain arriving {
    type filter hook prerouting priority raw;
    ${family} daddr @leaving tcp flags & (syn | ack) == syn drop
  }
}
`;
}
