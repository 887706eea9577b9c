/**
 * Writes to a machine's datastore with several clients until `stop` is called. Reports which writes were
 * tried and which were acknowledged.
 */
import { AdminError, connectAdmin } from '../../runtime/admin/client.ts';
import { pick, type Random } from '../../runtime/raft/testing/seeded-random.ts';
import type { Counter } from './expectation.ts';
import { textOf } from './values.ts';

const writers = 8;
const keysPerWriter = 10;
const answerLimitMilliseconds = 20_000;

function keyOf(writer: number, slot: number): string {
  return `w${writer}/${slot}`;
}

/** All keys that the clients write. */
export const allKeys: readonly string[] = Array.from({ length: writers * keysPerWriter }, (_, i) =>
  keyOf(Math.floor(i / keysPerWriter), i % keysPerWriter),
);

export interface LoadEvents {
  readonly onTried: (key: string, counter: Counter) => void;
  readonly onAcknowledged: (key: string, counter: Counter) => void;
}

export class Load {
  readonly #done: Promise<unknown>;
  readonly #stop = Promise.withResolvers<void>();
  #isStopped = false;
  #lastCounter: Counter;

  /** Counters start after `lastCounter`, so that every value written to this disk is unique. */
  constructor(socket: string, random: Random, lastCounter: Counter, events: LoadEvents) {
    this.#lastCounter = lastCounter;
    this.#done = Promise.all(
      Array.from({ length: writers }, (_, writer) => this.#write(socket, writer, random, events)),
    );
  }

  /** Stops without waiting for outstanding answers. Resolves with the last counter that was used. */
  async stop(): Promise<Counter> {
    this.#isStopped = true;
    this.#stop.resolve();
    await this.#done;
    return this.#lastCounter;
  }

  /** Writes one value at a time, so that only the last write of a key can be in doubt. */
  async #write(socket: string, writer: number, random: Random, events: LoadEvents): Promise<void> {
    const client = await connectAdmin(socket);
    const slots = Array.from({ length: keysPerWriter }, (_, slot) => slot);
    while (!this.#isStopped) {
      const key = keyOf(writer, pick(random, slots));
      this.#lastCounter += 1;
      const counter = this.#lastCounter;
      events.onTried(key, counter);
      try {
        const params = { key, value: textOf(key, counter) };
        await Promise.race([
          client.request('kv.put', params, { timeoutMilliseconds: answerLimitMilliseconds }),
          this.#stop.promise,
        ]);
        if (!this.#isStopped) events.onAcknowledged(key, counter);
      } catch (error) {
        // The power can be cut at any moment. A write without an acknowledgement may or may not have been
        // stored.
        if (!(error instanceof AdminError)) throw error;
      }
    }
    client.close();
  }
}
