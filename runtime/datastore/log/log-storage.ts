/**
 * The durable log of one node. Requests are served in order. Batches that are appended while the disk is busy
 * share the next frame and its one sync (group commit). An append succeeds only after its data was synced.
 */
import type { Entry, HardState, SnapshotMeta } from '../../raft/types.ts';
import { realDependencies, type StoreDependencies } from '../clock.ts';
import { LogStorageError } from './errors.ts';
import { type FileLayer, realFiles } from './files.ts';
import { type LogRecord, recordBytes } from './records.ts';
import { type Recovery, recoverLog } from './recovery.ts';
import { SegmentWriter } from './writer.ts';

export { LogStorageError } from './errors.ts';

export interface RecoveredLog {
  readonly hardState: HardState | null;
  readonly base: SnapshotMeta;
  readonly entries: readonly Entry[];
  /**
   * True if a power failure interrupted the last write. This write was removed; it had not been reported as
   * durable.
   */
  readonly truncatedTail: boolean;
  /**
   * Why the log cannot be trusted, or null. A node with a damaged log must not vote, and must fetch its data
   * again (`reset`).
   */
  readonly damaged: string | null;
}

export interface AppendBatch {
  readonly hardState: HardState | null;
  /** A snapshot that replaces the whole log. */
  readonly base: SnapshotMeta | null;
  /** The entries to append. They replace the log's entries from the index of the first new entry on. */
  readonly entries: readonly Entry[];
}

export interface LogStatistics {
  readonly bytes: number;
  readonly segments: number;
  /** Durations of the last 64 syncs, oldest first. */
  readonly syncMilliseconds: readonly number[];
}

export interface LogStorage {
  /** The log as it was found at the start. Its entries are released at the first write, to save memory. */
  readonly recovered: RecoveredLog;
  /**
   * Resolves when the batch is durable. Rejects with LogStorageError. After 'diskFull' all waiting appends
   * are rejected too; the caller may repeat them in the same order when there is space.
   */
  append(batch: AppendBatch): Promise<void>;
  /**
   * Makes `base` the new start of the log, and deletes the segments that hold only entries up to `base`. Does
   * nothing if `base` is not newer than the current base.
   */
  compact(base: SnapshotMeta): Promise<void>;
  /**
   * Deletes everything except term and vote, for a node that no longer stores data or must fetch its data
   * again. `hardState` replaces the current term and vote in the same step.
   */
  reset(base: SnapshotMeta, hardState?: HardState): Promise<void>;
  statistics(): LogStatistics;
  /** Completes the pending requests, then closes the files. */
  close(): Promise<void>;
}

export interface LogStorageOptions {
  readonly directory: string;
  /** Bytes preallocated for each segment. Default: 8 MiB. */
  readonly segmentBytes?: number;
  readonly files?: FileLayer;
  readonly dependencies?: StoreDependencies;
}

/**
 * Opens the log in a directory, which is created if necessary. The caller must make sure that no other
 * process uses the directory.
 */
export async function openLogStorage(options: LogStorageOptions): Promise<LogStorage> {
  const { directory, segmentBytes = 8 * 1024 * 1024, files = realFiles } = options;
  const { dependencies = realDependencies } = options;
  await files.makeDirectory(directory);
  const recovery = await recoverLog(files, directory);
  const writer = new SegmentWriter(files, dependencies, directory, segmentBytes, recovery);
  await writer.open();
  return new SegmentedLog(recovery, writer);
}

/** Waiting batches are combined up to this size. A single batch may be larger. */
const GROUP_BYTES = 1024 * 1024;

interface Request {
  readonly kind: 'append' | 'compact' | 'reset';
  readonly records: readonly LogRecord[];
  readonly bytes: number;
  resolve(): void;
  reject(error: unknown): void;
}

/**
 * The end of the log, and the state that must be written again at the start of each new segment. Entries are
 * not kept in memory.
 */
interface InForce {
  hardState: HardState | null;
  base: SnapshotMeta;
  lastIndex: number;
}

class SegmentedLog implements LogStorage {
  recovered: RecoveredLog;
  readonly #writer: SegmentWriter;
  #inForce: InForce;
  #queue: Request[] = [];
  #working: Promise<void> | null = null;
  /**
   * Why requests are refused; null if they are accepted. A damaged log still accepts `reset`. All requests
   * are refused after `close`, and after any error except 'diskFull' and 'invalid'.
   */
  #refusal: LogStorageError | null = null;

  constructor(recovery: Recovery, writer: SegmentWriter) {
    const { hardState, base, entries } = recovery.replay;
    const { truncatedTail, damaged } = recovery;
    this.recovered = { hardState, base, entries: damaged === null ? entries : [], truncatedTail, damaged };
    this.#writer = writer;
    this.#inForce = { hardState, base, lastIndex: base.index + entries.length };
    if (damaged !== null) this.#refusal = new LogStorageError('damaged', `the log is damaged: ${damaged}`);
  }

  append({ hardState, base, entries }: AppendBatch): Promise<void> {
    const records: LogRecord[] = [];
    if (hardState !== null) records.push({ kind: 'hardState', hardState });
    if (base !== null) records.push({ kind: 'base', base, replacesLog: true });
    for (const entry of entries) records.push({ kind: 'entry', entry });
    return this.#request('append', records);
  }

  compact(base: SnapshotMeta): Promise<void> {
    return this.#request('compact', [{ kind: 'base', base, replacesLog: false }]);
  }

  reset(base: SnapshotMeta, hardState?: HardState): Promise<void> {
    const records: LogRecord[] = [{ kind: 'base', base, replacesLog: true }];
    if (hardState !== undefined) records.push({ kind: 'hardState', hardState });
    return this.#request('reset', records);
  }

  statistics(): LogStatistics {
    const { bytes, segments, syncMilliseconds } = this.#writer;
    return { bytes, segments, syncMilliseconds: [...syncMilliseconds] };
  }

  async close(): Promise<void> {
    if (this.#refusal?.code === 'closed') return;
    this.#refusal = new LogStorageError('closed', 'the log is closed');
    await this.#working;
    await this.#writer.close();
  }

  #request(kind: Request['kind'], records: readonly LogRecord[]): Promise<void> {
    if (this.#refusal !== null && !(kind === 'reset' && this.#refusal.code === 'damaged')) {
      return Promise.reject(this.#refusal);
    }
    if (records.length === 0 && this.#working === null) return Promise.resolve();
    if (this.recovered.entries.length > 0) this.recovered = { ...this.recovered, entries: [] };
    const bytes = records.reduce((sum, record) => sum + recordBytes(record), 0);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#queue.push({ kind, records, bytes, resolve, reject });
    this.#working ??= this.#work();
    return promise;
  }

  async #work(): Promise<void> {
    while (this.#queue.length > 0) {
      const group = this.#nextGroup();
      try {
        await this.#serve(group);
        for (const request of group) request.resolve();
      } catch (error) {
        this.#refuse(group, error);
      }
    }
    this.#working = null;
  }

  /** Takes the appends at the head of the queue that fit into one frame. Any other request is taken alone. */
  #nextGroup(): Request[] {
    const group: Request[] = [];
    let bytes = 0;
    while (this.#queue[0] !== undefined) {
      bytes += this.#queue[0].bytes;
      const joins = this.#queue[0].kind === 'append' && bytes <= GROUP_BYTES;
      if (group.length > 0 && !joins) break;
      const request = this.#queue.shift()!;
      group.push(request);
      if (request.kind !== 'append') break;
    }
    return group;
  }

  async #serve(group: readonly Request[]): Promise<void> {
    const [first] = group;
    const records = group.flatMap((request) => request.records);
    if (first?.kind === 'reset') await this.#reset(records);
    else if (first?.kind === 'compact') await this.#compact(records);
    else await this.#append(records);
  }

  async #append(records: readonly LogRecord[]): Promise<void> {
    if (records.length === 0) return;
    const after = follow(this.#inForce, records);
    const frees = records.every((record) => record.kind === 'base');
    await this.#writer.write(records, checkpoint(this.#inForce), frees);
    this.#inForce = after;
    if (records.some((record) => record.kind === 'base')) await this.#writer.deleteUpTo(after.base.index);
  }

  async #compact(records: readonly LogRecord[]): Promise<void> {
    const [record] = records;
    if (record?.kind !== 'base' || record.base.index <= this.#inForce.base.index) return;
    await this.#append(records);
  }

  async #reset(records: readonly LogRecord[]): Promise<void> {
    const { hardState } = this.#inForce;
    const kept: LogRecord[] = hardState === null ? [] : [{ kind: 'hardState', hardState }];
    const after = follow(this.#inForce, records);
    await this.#writer.startSegment([...kept, ...records]);
    await this.#writer.deleteUpTo(after.base.index);
    this.#inForce = after;
    if (this.#refusal?.code === 'damaged') this.#refusal = null;
  }

  #refuse(group: readonly Request[], error: unknown): void {
    for (const request of group) request.reject(error);
    const temporary =
      error instanceof LogStorageError && (error.code === 'diskFull' || error.code === 'invalid');
    if (temporary) {
      // Reject the queue too: its appends came after the failed one and would leave a gap in the log.
      for (const request of this.#queue.splice(0)) request.reject(error);
      return;
    }
    this.#refusal =
      error instanceof LogStorageError
        ? error
        : new LogStorageError('failed', `the log has failed: ${error}`, error);
    for (const request of this.#queue.splice(0)) request.reject(this.#refusal);
  }
}

function checkpoint({ hardState, base }: InForce): LogRecord[] {
  const records: LogRecord[] = [{ kind: 'base', base, replacesLog: false }];
  if (hardState !== null) records.unshift({ kind: 'hardState', hardState });
  return records;
}

/** The state after these records. Throws if they do not continue the log. */
function follow(before: InForce, records: readonly LogRecord[]): InForce {
  const after = { ...before };
  for (const record of records) {
    switch (record.kind) {
      case 'hardState':
        after.hardState = record.hardState;
        break;
      case 'base':
        if (!record.replacesLog && record.base.index > after.lastIndex) {
          throw new LogStorageError(
            'invalid',
            `base ${record.base.index} is beyond the last entry ${after.lastIndex}`,
          );
        }
        after.base = record.base;
        if (record.replacesLog) after.lastIndex = record.base.index;
        break;
      case 'entry': {
        const { index } = record.entry;
        if (index <= after.base.index || index > after.lastIndex + 1) {
          const place = `the log goes from ${after.base.index + 1} to ${after.lastIndex}`;
          throw new LogStorageError('invalid', `entry ${index} does not fit: ${place}`);
        }
        after.lastIndex = index;
        break;
      }
    }
  }
  return after;
}
