/**
 * Computes which values each key may have after a power cut. The inputs are the writes to the datastore
 * before the cut, both acknowledged and unacknowledged. Times (`at`) are lengths of the disk's write log
 * (`write-log.ts`). If a write was acknowledged when the log had length N, the acknowledgement depended only
 * on the log up to N. So the write must survive every cut at or after N.
 */

/**
 * A counter that identifies a write. The written text is derived from it. 0 stands for a key without a value.
 */
export type Counter = number;

export interface Expectation {
  /** The node's identity. Null if the node has not answered yet. */
  readonly identity: string | null;
  /** The possible values of each key. The first one is the last acknowledged value. */
  readonly allowed: ReadonlyMap<string, readonly Counter[]>;
}

export const nothingExpected: Expectation = { identity: null, allowed: new Map() };

interface Attempt {
  readonly counter: Counter;
  readonly begunAt: number;
  acknowledgedAt: number | null;
}

/** Records what happens from one power-on to the next cut. */
export class Record {
  readonly #before: Expectation;
  readonly #attempts = new Map<string, Attempt[]>();
  #found: {
    readonly identity: string;
    readonly counters: ReadonlyMap<string, Counter>;
    readonly at: number;
  } | null = null;

  constructor(before: Expectation) {
    this.#before = before;
  }

  /** Records that the node answered with these keys. A value that was read counts as acknowledged. */
  found(identity: string, counters: ReadonlyMap<string, Counter>, at: number): void {
    this.#found = { identity, counters, at };
  }

  tried(key: string, counter: Counter, at: number): void {
    const attempts = this.#attempts.get(key) ?? [];
    this.#attempts.set(key, attempts);
    attempts.push({ counter, begunAt: at, acknowledgedAt: null });
  }

  acknowledged(key: string, counter: Counter, at: number): void {
    const attempt = this.#attempts.get(key)?.find((each) => each.counter === counter);
    if (attempt) attempt.acknowledgedAt = at;
  }

  /** The number of writes that had been acknowledged when the log had this length. */
  acknowledgedBefore(at: number): number {
    const all = [...this.#attempts.values()].flat();
    return all.filter(({ acknowledgedAt }) => acknowledgedAt !== null && acknowledgedAt <= at).length;
  }

  /** Returns the expectation for a power cut at this length of the log. */
  expectAfter(at: number): Expectation {
    const found = this.#found;
    if (found === null || at < found.at) return this.#before;
    const keys = new Set([...found.counters.keys(), ...this.#attempts.keys()]);
    const allowed = new Map(
      [...keys].map((key) => {
        const attempts = (this.#attempts.get(key) ?? []).filter(({ begunAt }) => begunAt <= at);
        const last = attempts.findLastIndex(
          ({ acknowledgedAt }) => acknowledgedAt !== null && acknowledgedAt <= at,
        );
        const sure = attempts[last]?.counter ?? found.counters.get(key) ?? 0;
        return [key, [sure, ...attempts.slice(last + 1).map(({ counter }) => counter)]] as const;
      }),
    );
    return { identity: found.identity, allowed };
  }
}

/** Returns one sentence for each difference between the expectation and the node after the cut. */
export function compare(
  { identity, allowed }: Expectation,
  foundIdentity: string,
  found: ReadonlyMap<string, Counter>,
): string[] {
  const problems: string[] = [];
  if (identity !== null && identity !== foundIdentity) {
    problems.push(`the node came back as ${foundIdentity}, but it was ${identity}`);
  }
  for (const [key, counters] of allowed) {
    const [sure = 0, ...maybe] = counters;
    const counter = found.get(key) ?? 0;
    if (counters.includes(counter)) continue;
    const tried = maybe.length > 0 ? ` (tried later: ${maybe.join(', ')})` : '';
    const what = Number.isNaN(counter) ? 'a value that nobody wrote' : writeName(counter);
    problems.push(`${key} holds ${what}, but ${writeName(sure)} was acknowledged${tried}`);
  }
  const strangers = [...found.keys()].filter((key) => identity !== null && !allowed.has(key));
  return [...problems, ...strangers.map((key) => `${key} has a value, but nobody wrote this key`)];
}

function writeName(counter: Counter): string {
  return counter === 0 ? 'nothing' : `write ${counter}`;
}
