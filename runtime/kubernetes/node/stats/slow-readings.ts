/**
 * Keeps the results of measurements that keep a disk busy, or that may hang. Requests start them, one at a
 * time, and get the previous result meanwhile.
 */
import { within } from '../../../base/within.ts';
import { Semaphore } from '../pods/semaphore.ts';

interface Entry<Value> {
  value: Value | null;
  isMeasuring: boolean;
  askedMilliseconds: number;
  endedMilliseconds: number;
  tookMilliseconds: number;
}

const minAgeMilliseconds = 60_000;
/** All measurements together may take this fraction of the time. */
const measuringShare = 0.02;
/** A request waits this long for the first result. */
const firstWaitMilliseconds = 2_000;
const forgetMilliseconds = 900_000;

export class SlowReadings<Value> {
  readonly #entries = new Map<string, Entry<Value>>();
  readonly #turns = new Semaphore(1);
  readonly #now: () => number;
  #roundMilliseconds = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns null if the last measurement has failed, or if the first one takes long. */
  async get(key: string, measure: () => Promise<Value>): Promise<Value | null> {
    const now = this.#now();
    const known = this.#entries.get(key);
    const isNew = known === undefined || (!known.isMeasuring && this.#isForgotten(known));
    const entry = isNew
      ? { value: null, isMeasuring: false, askedMilliseconds: now, endedMilliseconds: 0, tookMilliseconds: 0 }
      : known;
    entry.askedMilliseconds = now;
    this.#entries.set(key, entry);
    const maxAge = Math.max(minAgeMilliseconds, this.#roundMilliseconds / measuringShare);
    if (isNew) await within(firstWaitMilliseconds, this.#refresh(entry, measure));
    else if (!entry.isMeasuring && now - entry.endedMilliseconds >= maxAge)
      void this.#refresh(entry, measure);
    return entry.value;
  }

  #refresh(entry: Entry<Value>, measure: () => Promise<Value>): Promise<void> {
    entry.isMeasuring = true;
    return this.#turns.take(async () => {
      const began = this.#now();
      entry.value = await measure().catch(() => null);
      entry.isMeasuring = false;
      entry.endedMilliseconds = this.#now();
      entry.tookMilliseconds = entry.endedMilliseconds - began;
      for (const [key, other] of this.#entries) if (this.#isForgotten(other)) this.#entries.delete(key);
      this.#roundMilliseconds = [...this.#entries.values()].reduce(
        (sum, one) => sum + one.tookMilliseconds,
        0,
      );
    });
  }

  #isForgotten({ askedMilliseconds }: Entry<Value>): boolean {
    return this.#now() - askedMilliseconds > forgetMilliseconds;
  }
}
