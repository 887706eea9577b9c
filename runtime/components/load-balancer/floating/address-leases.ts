/**
 * The leases of floating addresses. Each address has a key with its owner's node ID. The keys of a node share
 * a lease of the datastore, which the leader renews in memory. No method waits for the datastore.
 */
import type { MonotonicClock } from '../../../base/clock.ts';
import { ownPrefix } from '../../../cluster/own-records.ts';
import { type Store, StoreError } from '../../../datastore/store.ts';
import type { Group, Timing } from './timing.ts';

export interface StoredLease {
  readonly nodeId: string;
  readonly revision: number;
  readonly id: number;
}

interface Options {
  readonly store: Store;
  readonly clock: MonotonicClock;
  readonly group: Group;
  readonly nodeId: string;
  readonly timing: Timing;
}

const readTicks = 4;

export class AddressLeases {
  readonly #options: Options;
  readonly #prefix: string;
  readonly #changing = new Set<string>();
  #stored = new Map<string, StoredLease>();
  #revision = 0;
  #unansweredTicks = 0;
  #renewedAtMilliseconds = Number.NEGATIVE_INFINITY;
  #granting: Promise<{ readonly id: number }> | null = null;

  constructor(options: Options) {
    this.#options = options;
    this.#prefix = `${ownPrefix}floating/${options.group}/`;
  }

  get hasQuorum(): boolean {
    return this.#revision > 0 && this.#unansweredTicks < readTicks + this.#options.timing.patienceTicks;
  }

  get(address: string): StoredLease | undefined {
    return this.#stored.get(address);
  }

  owned(): readonly string[] {
    return [...this.#stored].flatMap(([address, { nodeId }]) =>
      nodeId === this.#options.nodeId ? address : [],
    );
  }

  /** Reads and renews when that is due. A read does not wait for the last, which may go to a lost leader. */
  tick(isServing: boolean): void {
    const { store, clock, timing } = this.#options;
    this.#unansweredTicks += 1;
    if (!isServing) return;
    const isDue = this.#revision === 0 || this.#unansweredTicks >= readTicks;
    if (isDue && this.#unansweredTicks % 2 === 0) this.#read().catch(ignoreOutage);
    if (clock.now() - this.#renewedAtMilliseconds < (timing.leaseSeconds * 1000) / 5) return;
    for (const id of this.#ownIds()) {
      this.#renewedAtMilliseconds = clock.now();
      store.keepLeaseAlive(id).catch(ignoreOutage);
    }
  }

  /** Has no effect if the key has changed since it was read. */
  async change(address: string, how: 'acquire' | 'release'): Promise<void> {
    if (this.#changing.has(address)) return;
    this.#changing.add(address);
    const { store, nodeId } = this.#options;
    const key = bytesOf(this.#prefix + address);
    try {
      await store.transact({
        compare: [{ target: 'modifyRevision', key, is: this.get(address)?.revision ?? 0 }],
        success: [
          how === 'release'
            ? { operation: 'delete', key }
            : { operation: 'put', key, value: bytesOf(nodeId), lease: await this.#ownId() },
        ],
      });
      await this.#read();
    } catch (error) {
      ignoreOutage(error);
    } finally {
      this.#changing.delete(address);
    }
  }

  #ownIds(): ReadonlySet<number> {
    return new Set(this.owned().flatMap((address) => this.get(address)?.id ?? []));
  }

  async #ownId(): Promise<number> {
    const [present] = this.#ownIds();
    if (present !== undefined) return present;
    this.#granting ??= this.#options.store.grantLease(0, this.#options.timing.leaseSeconds).finally(() => {
      this.#granting = null;
    });
    return (await this.#granting).id;
  }

  /** The read is linearizable, so its answer also shows that there is a quorum. */
  async #read(): Promise<void> {
    const all = { key: bytesOf(this.#prefix), end: bytesOf(`${this.#prefix}~`) };
    const { items, revision } = await this.#options.store.range(all);
    if (revision < this.#revision) return;
    this.#revision = revision;
    this.#unansweredTicks = 0;
    this.#stored = new Map(
      items.map(({ key, value, modifyRevision, lease }) => [
        Buffer.from(key).toString().slice(this.#prefix.length),
        { nodeId: Buffer.from(value).toString(), revision: modifyRevision, id: lease },
      ]),
    );
  }
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** A later tick tries again. */
function ignoreOutage(error: unknown): void {
  if (!(error instanceof StoreError)) throw error;
}
