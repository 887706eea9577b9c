/** Remembers what one look at a device cannot show: for how long, and how often. */
import path from 'node:path';
import { writeFileDurably } from '../../../base/files/durable.ts';
import { existsSync, mkdirSync, rmSync } from '../../../base/host/files.ts';
import { type Device, isDetached, isMirrored } from '../device.ts';

/** Each report of progress is a write to the datastore. */
const reportMilliseconds = 10_000;
const maxRefusals = 5;
const maxDiskFailures = 3;

export class DeviceHistory {
  readonly #now: () => number;
  /** Exists from a failure of the disk until the record tells of it, also across a reboot. */
  readonly #mark: string;
  #hasFailed: boolean;
  #diskFailures = 0;
  #refusals = 0;
  #frozenSince: number | null = null;
  #sawWriterAt: number;
  #progress: { readonly percent: number; readonly at: number } | null = null;

  constructor(mark: string, now: () => number) {
    this.#now = now;
    this.#mark = mark;
    this.#hasFailed = existsSync(mark);
    this.#sawWriterAt = now();
  }

  see(device: Device | null, bytes: number): void {
    const at = this.#now();
    this.#frozenSince = device?.isFrozen ? (this.#frozenSince ?? at) : null;
    if (device?.isPeerPrimary) this.#sawWriterAt = at;
    if (device?.connection !== 'SyncTarget') this.#progress = null;
    else if (this.#progress === null || at - this.#progress.at >= reportMilliseconds)
      this.#progress = { percent: Math.max(0, Math.floor(100 - (100 * device.outOfSyncBytes) / bytes)), at };
    if (device === null) return;
    if (this.#progress !== null || isMirrored(device)) this.#refusals = 0;
    // The node itself detaches a disk only after it has disconnected.
    if (isDetached(device.disk) && device.connection !== 'StandAlone') this.noteFailure();
  }

  facts() {
    return {
      hasFailed: this.#hasFailed,
      percent: this.#progress?.percent ?? null,
      aloneMilliseconds: this.#now() - this.#sawWriterAt,
      frozenMilliseconds: this.#frozenSince === null ? null : this.#now() - this.#frozenSince,
    };
  }

  /** Counts a connection. It is a repetition if the kernel has ended the same one for good. */
  connect(isRepetition: boolean): void {
    this.#refusals = isRepetition ? this.#refusals + 1 : 0;
  }

  /** Why a copy that is not current should be replaced; otherwise ''. */
  verdict(): string {
    if (this.#diskFailures >= maxDiskFailures) return 'its disk keeps failing';
    return this.#refusals >= maxRefusals ? 'it does not match the other copy' : '';
  }

  clearFailure(): void {
    rmSync(this.#mark, { force: true });
    this.#hasFailed = false;
  }

  /** Called when the copy was removed. */
  reset(): void {
    this.clearFailure();
    this.#diskFailures = 0;
    this.#refusals = 0;
  }

  noteFailure(): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#diskFailures += 1;
    try {
      mkdirSync(path.dirname(this.#mark), { recursive: true });
      writeFileDurably(this.#mark, '');
    } catch {
      // The mark may be on the disk that has failed.
    }
  }
}
