/**
 * Logs refused connections to the peer port. Each kind of refusal is logged at most once a minute for each
 * address. The number of remembered addresses is limited.
 */

import { monotonicNow } from '../../base/host/time.ts';
import type { Log } from '../../base/logging/log.ts';
import type { RefusalKind } from '../../peers/listener.ts';

const repeatMilliseconds = 60_000;
const rememberMilliseconds = 10 * 60_000;
/** Limit on the entries of each map in `RefusalLog`. Above it, the oldest entry is removed. */
const maxAddresses = 256;
/**
 * For each kind of refusal, the warnings name at most this many addresses. Further addresses are only
 * counted.
 */
const maxNamed = 5;
/** The end of the warning about the addresses beyond `maxNamed`. That warning begins with their number. */
const did = {
  wrongSecret: 'offered a wrong enrolment secret, too',
  unknownKey: "asked with a key that is not an operator's, too",
} as const;

interface Tries {
  readonly count: number;
  readonly at: number;
}

export class RefusalLog {
  readonly #log: Log;
  readonly #now: () => number;
  /** When each kind of refusal was last logged for each address. */
  readonly #logged = new Map<string, number>();
  readonly #tries = { wrongSecret: new Map<string, Tries>(), unknownKey: new Map<string, Tries>() };

  /** @param now returns monotonic milliseconds */
  constructor(log: Log, now: () => number = () => monotonicNow()) {
    this.#log = log;
    this.#now = now;
  }

  refused(address: string, kind: RefusalKind, reason: string): void {
    const now = this.#now();
    if (kind === 'wrongSecret' || kind === 'unknownKey') {
      const count = (this.#tries[kind].get(address)?.count ?? 0) + 1;
      remember(this.#tries[kind], address, { count, at: now });
    }
    const key = `${kind} ${address}`;
    if (now - (this.#logged.get(key) ?? Number.NEGATIVE_INFINITY) < repeatMilliseconds) return;
    remember(this.#logged, key, now);
    if (kind === 'wrongSecret') {
      this.#log.warn({ address }, 'refused: a machine offered a wrong enrolment secret; it cannot join');
    } else if (kind === 'unknownKey') {
      this.#log.warn({ address }, 'refused: somebody connected with a key that is not an operator’s');
    } else {
      this.#log.warn({ address, reason }, 'refused a connection to the peer port');
    }
  }

  /** Returns warnings for `trivet status` about recent attempts with a wrong secret or an unknown key. */
  warnings(): string[] {
    return [
      ...this.#warningsOf('wrongSecret', (address, often) => {
        return `${address} offered a wrong enrolment secret ${often} and was refused: if it is yours, give it this cluster's secret.`;
      }),
      ...this.#warningsOf('unknownKey', (address, often) => {
        return `${address} asked ${often} with a key that is not an operator's, and was refused: if it is yours, name its operator.pub in the configuration (operators).`;
      }),
    ];
  }

  #warningsOf(
    kind: 'wrongSecret' | 'unknownKey',
    sentence: (address: string, often: string) => string,
  ): string[] {
    const now = this.#now();
    const recent = [...this.#tries[kind]].filter(([, { at }]) => now - at < rememberMilliseconds);
    const named = recent
      .slice(-maxNamed)
      .map(([address, { count }]) => sentence(address, count === 1 ? 'once' : `${count} times`));
    const others = recent.length - named.length;
    return others > 0 ? [...named, `${countOf(others)} ${did[kind]}.`] : named;
  }
}

function countOf(others: number): string {
  if (others === 1) return 'One other address';
  return `${others === maxAddresses - maxNamed ? 'Many' : others} other addresses`;
}

/** Puts the entry at the end of the map. Above the limit, the oldest entry is removed. */
function remember<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.delete(key);
  map.set(key, value);
  const [oldest] = map.keys();
  if (map.size > maxAddresses && oldest !== undefined) map.delete(oldest);
}
