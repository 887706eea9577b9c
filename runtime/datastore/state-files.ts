import path from 'node:path';
import * as z from 'zod';
import { readTextIfPresent, syncDirectory, writeFileDurably } from '../base/files/durable.ts';
import { namesIn } from '../base/files/optional-files.ts';
import { open } from '../base/host/async-files.ts';
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from '../base/host/files.ts';
import { os } from '../base/host/system.ts';
import { monotonicNow } from '../base/host/time.ts';
import { defineRecord } from '../base/records/record.ts';
import { dropBallast, takeBallast } from './ballast.ts';
import type { DiskBudget } from './disk-budget.ts';
import { freeBytes, readDiskBudget } from './free-space.ts';
import { StateView } from './state-machine/reading.ts';
import { openStateMachine, type StateMachine } from './state-machine/state-machine.ts';
import { openForReading, StateError } from './state-machine/tables.ts';
import type { IncomingState, StateCopy, StateStorage, Transfer } from './state-storage.ts';
import { digestFile, type StorageThread } from './storage-thread.ts';
import { measureWriteAhead } from './write-ahead.ts';

export interface StoragePaths {
  readonly log: string;
  readonly state: string;
  readonly snapshots: string;
}

export function storagePaths(dataDirectory: string): StoragePaths {
  return {
    log: path.join(dataDirectory, 'log'),
    state: path.join(dataDirectory, 'state.db'),
    snapshots: path.join(dataDirectory, 'snapshots'),
  };
}

/**
 * Interval between measurements of the free space. It is short, so that a node can use up only a small part
 * of the reserved space between two measurements.
 */
const lookEveryMilliseconds = 20;
/**
 * After the free space has fallen below the reserve, it counts as low until it has risen to this multiple of
 * the reserve.
 */
const enoughReserves = 1.25;
const lookAtWriteAheadMilliseconds = 100;
const copyPrefix = 'outgoing-';

export class StateFiles implements StateStorage {
  readonly incoming: IncomingFile;
  readonly #paths: StoragePaths;
  readonly #thread: StorageThread;
  readonly #budget: DiskBudget;
  #copies = 0;
  #spaceLow = false;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #lookedAtWriteAhead = Number.NEGATIVE_INFINITY;

  constructor(paths: StoragePaths, thread: StorageThread, budget = readDiskBudget(paths.snapshots)) {
    this.#paths = paths;
    this.#thread = thread;
    this.#budget = budget;
    this.incoming = new IncomingFile(paths.snapshots);
    // Delete copies that were being sent when the node stopped: they are useless now.
    for (const name of namesIn(paths.snapshots))
      if (name.startsWith(copyPrefix)) rmSync(path.join(paths.snapshots, name), { force: true });
  }

  open(): StateMachine {
    const { state, snapshots } = this.#paths;
    const { writeAheadBytes } = this.#budget;
    try {
      const machine = openStateMachine(state, writeAheadBytes);
      if (!this.isSpaceLow()) takeBallast(snapshots);
      return machine;
    } catch (error) {
      const isFull = error instanceof StateError && error.code === 'full';
      if (!isFull || !this.makeRoom()) throw error;
      return openStateMachine(state, writeAheadBytes);
    }
  }

  makeRoom(): boolean {
    return dropBallast(this.#paths.snapshots);
  }

  isWriteAheadLong(): boolean {
    const now = monotonicNow();
    if (now - this.#lookedAtWriteAhead < lookAtWriteAheadMilliseconds) return false;
    this.#lookedAtWriteAhead = now;
    // Check the size of the file first, because that is cheap, and the write-ahead log is never longer than
    // its file. Measuring the log itself is expensive, because SQLite must open the database.
    const file = statSync(`${this.#paths.state}-wal`, { throwIfNoEntry: false });
    if (file === undefined || file.size <= this.#budget.writeAheadBytes) return false;
    return measureWriteAhead(this.#paths.state).bytes > this.#budget.writeAheadBytes;
  }

  remove(): void {
    removeState(this.#paths.state);
  }

  checkpoint(): Promise<boolean> {
    // Create the ballast file again if it was deleted on a full disk and there is space now.
    if (!this.isSpaceLow()) takeBallast(this.#paths.snapshots);
    return this.#thread.run('checkpoint', this.#paths.state);
  }

  async copy(): Promise<StateCopy> {
    // Use a new name, because another copy may be in progress.
    this.#copies += 1;
    const file = path.join(this.#placeForCopy(), `${copyPrefix}${process.pid}-${this.#copies}.db`);
    const facts = await this.#thread.run('snapshot', this.#paths.state, file);
    const handle = await open(file, 'r');
    // Delete the file at once: its space is freed as soon as the handle is closed, even if this process is
    // killed.
    rmSync(file, { force: true });
    return {
      facts,
      sizeBytes: facts.sizeBytes,
      read: async (offset, length) => {
        const { buffer, bytesRead } = await handle.read(new Uint8Array(length), 0, length, offset);
        return buffer.subarray(0, bytesRead);
      },
      close: () => handle.close(),
    };
  }

  /**
   * The directory for a copy. A backup must work on a full disk too. So if the copy fits only in the system's
   * temporary directory, which is in memory, that directory is used.
   */
  #placeForCopy(): string {
    const { state, snapshots } = this.#paths;
    const neededBytes = statSync(state).size + measureWriteAhead(state).bytes;
    const fits = (directory: string, spareBytes: number): boolean =>
      freeBytes(directory) - spareBytes >= neededBytes;
    const temporary = os.tmpdir();
    return fits(snapshots, this.#budget.reserveBytes) || !fits(temporary, 0) ? snapshots : temporary;
  }

  beginReplacing(): void {
    this.incoming.moveTo(this.#readyFile);
    syncDirectory(this.#paths.snapshots);
  }

  /**
   * Replaces the state with the received snapshot. This takes several steps, because SQLite must not apply
   * the old file's write-ahead log to the new file. After a crash, the steps are repeated if `#readyFile`
   * still exists.
   */
  finishReplacing(): void {
    if (!existsSync(this.#readyFile)) return;
    const { state, snapshots } = this.#paths;
    removeState(state);
    syncDirectory(path.dirname(state));
    renameSync(this.#readyFile, state);
    syncDirectory(path.dirname(state));
    syncDirectory(snapshots);
  }

  isSpaceLow(): boolean {
    const now = monotonicNow();
    if (now - this.#lookedAt >= lookEveryMilliseconds) {
      const reserve = this.#budget.reserveBytes * (this.#spaceLow ? enoughReserves : 1);
      this.#spaceLow = freeBytes(this.#paths.snapshots) < reserve;
      this.#lookedAt = now;
    }
    return this.#spaceLow;
  }

  /** A complete and checked snapshot that is to replace the state. It survives a crash. */
  get #readyFile(): string {
    return path.join(this.#paths.snapshots, 'ready.db');
  }
}

export const incomingRecord = defineRecord({
  title: 'the note about an incoming snapshot',
  place: { file: 'snapshots/incoming.json' },
  version: 1,
  schema: z.object({ digest: z.string(), sizeBytes: z.int().min(1) }),
  empty: null,
  whenDamaged: 'useEmpty',
});

/**
 * The snapshot that is being received: the data so far, and a note with its digest and size. A power failure
 * may leave gaps in the data. The digest of the whole file reveals such gaps at the end, and the transfer
 * then starts again.
 */
class IncomingFile implements IncomingState {
  readonly #file: string;
  readonly #note: string;
  #handle: number | null = null;
  #transfer: Transfer | null;

  constructor(directory: string) {
    this.#file = path.join(directory, 'incoming.db');
    this.#note = path.join(directory, 'incoming.json');
    this.#transfer = this.#readNote();
  }

  transfer(): Transfer | null {
    return this.#transfer;
  }

  begin(digest: string, sizeBytes: number): void {
    this.discard();
    closeSync(openSync(this.#file, 'w', 0o600));
    writeFileDurably(this.#note, `${incomingRecord.encode({ digest, sizeBytes })}\n`);
    this.#transfer = { digest, sizeBytes, writtenBytes: 0 };
  }

  write(data: Uint8Array): void {
    if (this.#transfer === null) return;
    this.#handle ??= openSync(this.#file, 'r+');
    const { writtenBytes } = this.#transfer;
    let written = 0;
    while (written < data.length) {
      written += writeSync(this.#handle, data, written, data.length - written, writtenBytes + written);
    }
    this.#transfer = { ...this.#transfer, writtenBytes: writtenBytes + data.length };
  }

  async inspect(): Promise<{ digest: string; appliedIndex: number }> {
    this.#handle ??= openSync(this.#file, 'r+');
    fsyncSync(this.#handle);
    const digest = await digestFile(this.#file);
    const connection = openForReading(this.#file);
    try {
      return { digest, appliedIndex: new StateView(connection).number('appliedIndex') };
    } finally {
      connection.close();
    }
  }

  discard(): void {
    this.#forget();
    rmSync(this.#note, { force: true });
    rmSync(this.#file, { force: true });
  }

  /** Renames the file after it was inspected. The caller must sync the directory. */
  moveTo(file: string): void {
    this.#forget();
    renameSync(this.#file, file);
    rmSync(this.#note, { force: true });
  }

  #forget(): void {
    if (this.#handle !== null) closeSync(this.#handle);
    this.#handle = null;
    this.#transfer = null;
  }

  #readNote(): Transfer | null {
    try {
      const note = incomingRecord.decode(readTextIfPresent(this.#note));
      return note && { ...note, writtenBytes: Math.min(statSync(this.#file).size, note.sizeBytes) };
    } catch {
      return null;
    }
  }
}

/** Deletes a state file and the files that SQLite keeps beside it. */
function removeState(file: string): void {
  for (const suffix of ['-wal', '-shm', '']) rmSync(file + suffix, { force: true });
}
