/**
 * Copies of the state that clients read piece by piece, for backups. A copy takes up disk space, so it is
 * closed automatically if its reader stops reading.
 */
import type { Cancel, StoreClock, StoreDependencies } from './clock.ts';
import type { CopyFacts, StateCopy } from './state-storage.ts';
import { StoreError } from './store.ts';
import type { OpenedSnapshot } from './store-core.ts';

const pieceBytes = 64 * 1024;
/** Maximum number of copies at the same time. Each one takes as much disk space as the state. */
const maxCopies = 2;
/** A copy is closed if its reader has not asked for a piece for this long. */
const patienceMilliseconds = 60_000;
/** A copy's id is enough to read and close the copy, so ids are random numbers below this limit. */
const idLimit = 2 ** 48;

/** A copy on this node or on another one. */
export interface ReadableCopy extends Pick<StateCopy, 'read' | 'close'> {
  readonly facts: CopyFacts;
}

interface Reading {
  readonly copy: ReadableCopy;
  cancelTimeout: Cancel;
}

export class SnapshotReaders {
  readonly #make: () => Promise<ReadableCopy>;
  readonly #clock: StoreClock;
  readonly #random: () => number;
  readonly #copies = new Map<number, Reading>();
  #making = 0;

  constructor(make: () => Promise<ReadableCopy>, { clock, random }: StoreDependencies) {
    this.#make = make;
    this.#clock = clock;
    this.#random = random;
  }

  async open(): Promise<OpenedSnapshot> {
    if (this.#copies.size + this.#making >= maxCopies)
      throw new StoreError(
        'unavailable',
        'Two copies of the datastore are being read already: try again later.',
      );
    this.#making += 1;
    try {
      const copy = await this.#make();
      const id = Math.floor(this.#random() * idLimit);
      this.#copies.set(id, { copy, cancelTimeout: this.#startTimeout(id) });
      const { sizeBytes, index, digest, revision } = copy.facts;
      return { id, sizeBytes, index, digest, revision };
    } finally {
      this.#making -= 1;
    }
  }

  async piece(id: number, offset: number): Promise<Uint8Array> {
    const reading = this.#copies.get(id);
    if (reading === undefined)
      throw new StoreError('unavailable', 'This copy of the datastore is closed: request a new one.');
    reading.cancelTimeout();
    reading.cancelTimeout = this.#startTimeout(id);
    const { copy } = reading;
    return copy.read(offset, Math.max(0, Math.min(pieceBytes, copy.facts.sizeBytes - offset)));
  }

  async end(id: number): Promise<void> {
    const reading = this.#copies.get(id);
    this.#copies.delete(id);
    reading?.cancelTimeout();
    await reading?.copy.close();
  }

  close(): void {
    for (const id of this.#copies.keys()) void this.end(id);
  }

  #startTimeout(id: number): Cancel {
    return this.#clock.after(patienceMilliseconds, () => void this.end(id));
  }
}
