/**
 * The last request to open or close remote access, as this machine knows it. An opening ends when its time
 * has run out on the monotonic clock, or by the date. So a wrong date can shorten it, but never prolong it.
 */

import * as z from 'zod';
import type { Clock } from '../../base/clock.ts';
import { RecordFile } from '../../base/files/record-file.ts';
import { rmSync } from '../../base/host/files.ts';
import { defineRecord } from '../../base/records/record.ts';
import { type SharedOpening, sharedOpeningSchema } from './calls.ts';

/** The file has the time that is left at the end of this period, so that a restart gains nothing. */
const savedAheadMilliseconds = 30_000;
const recordSchema = sharedOpeningSchema.extend({ endDate: z.number() });

export const openingRecord = defineRecord({
  title: 'the opening of remote access',
  place: { file: 'remote-access.json' },
  version: 1,
  schema: recordSchema,
  empty: null,
  // Access is then closed.
  whenDamaged: 'useEmpty',
});

export class Opening {
  readonly #clock: Clock;
  readonly #path: string;
  readonly #file: RecordFile<z.infer<typeof recordSchema>>;
  #request = { serial: 0, operator: '', endDate: 0 };
  #endsAt = -Infinity;

  constructor(file: string, clock: Clock) {
    this.#clock = clock;
    this.#path = file;
    this.#file = new RecordFile(file, openingRecord);
    if (this.#file.value === null) return;
    const { millisecondsLeft, ...request } = this.#file.value;
    this.#request = request;
    this.#endsAt = clock.now() + millisecondsLeft;
  }

  now(): SharedOpening {
    const { serial, operator, endDate } = this.#request;
    const now = this.#clock.now();
    // An opening that has ended stays so, even if the date goes back. The slack covers the clocks' jitter.
    this.#endsAt = Math.min(this.#endsAt, now + endDate + 1_000 - this.#clock.wallNow());
    return { serial, operator, millisecondsLeft: Math.max(0, Math.floor(this.#endsAt - now)) };
  }

  /** Replaces the present opening. 0 closes it. */
  set(milliseconds: number, operator: string): void {
    // The date orders this request after those that this machine has missed.
    const serial = Math.max(this.#request.serial + 1, Math.floor(this.#clock.wallNow()));
    this.adopt({ serial, operator, millisecondsLeft: milliseconds });
  }

  /** Takes another machine's opening if it is newer. */
  adopt({ serial, operator, millisecondsLeft }: SharedOpening): void {
    if (serial <= this.#request.serial) return;
    this.#request = { serial, operator, endDate: this.#clock.wallNow() + millisecondsLeft };
    this.#endsAt = this.#clock.now() + millisecondsLeft;
  }

  /** Call it after each change, and every ten seconds. Rejects if the disk fails. */
  async save(): Promise<void> {
    const { serial, millisecondsLeft: left } = this.now();
    if (serial === 0) return;
    const millisecondsLeft = Math.max(0, left - savedAheadMilliseconds);
    await this.#file.write({ ...this.#request, millisecondsLeft }).catch((error: unknown) => {
      // After a restart, the earlier content would give time back. Removing also works on a full disk.
      rmSync(this.#path, { force: true });
      throw error;
    });
  }
}
