/** The record of the simulated volume. A write arrives late, and its sender may no longer wait for it. */
import type { VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { Random } from '../../../raft/testing/seeded-random.ts';

export class Datastore {
  origin = 'first/volume';
  readonly history: VolumeRecord[];
  #underway: (() => void)[] = [];

  constructor(record: VolumeRecord) {
    this.history = [record];
  }

  get record(): VolumeRecord {
    return this.history.at(-1)!;
  }

  /** Stores `next` if the record is still `base` when the write arrives. */
  send(base: VolumeRecord, next: VolumeRecord, onAnswer: (isStored: boolean) => void = () => {}): void {
    this.#underway.push(() => {
      const isStored = this.record === base;
      if (isStored) this.history.push({ ...next });
      onAnswer(isStored);
    });
  }

  deliver(random: Random): void {
    const writes = this.#underway;
    this.#underway = [];
    for (const write of writes)
      if (random() < 0.4) write();
      else this.#underway.push(write);
  }

  /** A new cluster begins with an earlier record. */
  restore(record: VolumeRecord): void {
    this.origin = 'second/volume';
    this.history.push({ ...record });
  }
}
