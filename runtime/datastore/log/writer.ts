/**
 * Writes frames to the segment files, one at a time. A frame is durable when `write` or `startSegment`
 * resolves. If the current segment is full, a new one is started. Segments whose entries are no longer needed
 * are deleted.
 */
import { join } from 'node:path';
import { messageOf } from '../../base/message-of.ts';
import type { StoreDependencies } from '../clock.ts';
import { isDiskFull, LogStorageError } from './errors.ts';
import type { FileLayer, LogFile } from './files.ts';
import { FRAME_ALIGNMENT, FRAME_HEADER_BYTES, SEGMENT_HEADER_BYTES } from './layout.ts';
import { segmentName } from './names.ts';
import { type LogRecord, recordBytes } from './records.ts';
import type { FoundSegment, Recovery } from './recovery.ts';
import { encodeFrame, encodeSegmentHeader } from './segment.ts';
import { SpareSegments } from './spare.ts';

const SYNC_TIMES_KEPT = 64;
/** At most this many bytes at the end of a segment are reserved for compaction. */
const MOST_RESERVE_BYTES = 4096;

type Segment = { -readonly [Key in keyof FoundSegment]: FoundSegment[Key] };

export class SegmentWriter {
  readonly #files: FileLayer;
  readonly #dependencies: StoreDependencies;
  readonly #directory: string;
  readonly #spares: SpareSegments;
  readonly #segments: Segment[];
  /** The file of the last segment. Null before `open`, after `close`, and while there is no segment. */
  #file: LogFile | null = null;
  #lastFrame: number;
  #syncTimes: number[] = [];

  constructor(
    files: FileLayer,
    dependencies: StoreDependencies,
    directory: string,
    segmentBytes: number,
    recovery: Recovery,
  ) {
    this.#files = files;
    this.#dependencies = dependencies;
    this.#directory = directory;
    this.#spares = new SpareSegments(files, directory, segmentBytes);
    this.#segments = recovery.segments.map((segment) => ({ ...segment }));
    this.#lastFrame = recovery.lastFrame;
  }

  /** Opens the last segment to continue it, and prepares the next one. */
  async open(): Promise<void> {
    const last = this.#segments.at(-1);
    if (last !== undefined) {
      this.#file = await this.#files.open(last.path);
      await this.#rewriteLastFrame(this.#file, last);
    }
    this.#spares.prepare();
  }

  get bytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  get segments(): number {
    return this.#segments.length;
  }

  get syncMilliseconds(): readonly number[] {
    return this.#syncTimes;
  }

  /**
   * Writes these records as one frame. `checkpoint` has the state of the log before the records. A new
   * segment begins with the checkpoint, so that the segment can be read even after the earlier segments were
   * deleted. If `frees` is true, the frame may use the reserved end of a segment, so that compaction works
   * even if the disk has no room for another segment.
   */
  async write(
    records: readonly LogRecord[],
    checkpoint: readonly LogRecord[],
    frees: boolean,
  ): Promise<void> {
    const segment = this.#segments.at(-1);
    const reserve = frees || segment === undefined ? 0 : Math.min(MOST_RESERVE_BYTES, segment.bytes / 16);
    const needed = FRAME_HEADER_BYTES + FRAME_ALIGNMENT + sizeOf(records) + reserve;
    if (segment === undefined || this.#file === null || segment.end + needed > segment.bytes) {
      await this.startSegment([...checkpoint, ...records]);
      return;
    }
    const frame = encodeFrame(segment.nonce, segment.end, this.#lastFrame + 1, records);
    await this.#putSynced(this.#file, frame, segment.end);
    segment.end += frame.length;
    this.#written(segment, records);
  }

  /** Starts a new segment with these records. The file gets its final name after they are durable. */
  async startSegment(records: readonly LogRecord[]): Promise<void> {
    const sequence = (this.#segments.at(-1)?.sequence ?? 0) + 1;
    const nonce = this.#drawNonce();
    const header = encodeSegmentHeader({ sequence, nonce });
    const frame = encodeFrame(nonce, SEGMENT_HEADER_BYTES, this.#lastFrame + 1, records);
    const spare = await this.#takeSpare(header.length + frame.length);
    const path = join(this.#directory, segmentName(sequence));
    try {
      await this.#put(spare.file, Buffer.concat([header, frame]), 0);
      await this.#sync(spare.file);
      await orFail('rename a segment', this.#files.rename(this.#spares.path, path));
      await orFail('sync the log directory', this.#files.syncDirectory(this.#directory));
    } catch (error) {
      await spare.file.close().catch(() => undefined);
      throw error;
    }
    await this.#file?.close();
    this.#file = spare.file;
    const end = header.length + frame.length;
    const segment = { path, sequence, bytes: spare.bytes, nonce, lastFrameStart: 0, end, highestIndex: 0 };
    this.#segments.push(segment);
    this.#written(segment, records);
    this.#spares.prepare();
  }

  /** Deletes the oldest segments that hold only entries up to this index. The last segment is always kept. */
  async deleteUpTo(index: number): Promise<void> {
    let deleted = false;
    while (this.#segments.length > 1 && this.#segments[0]!.highestIndex <= index) {
      await orFail('delete a segment', this.#files.remove(this.#segments.shift()!.path));
      deleted = true;
    }
    if (deleted) await orFail('sync the log directory', this.#files.syncDirectory(this.#directory));
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = null;
    await this.#spares.close();
  }

  async #takeSpare(minBytes: number): ReturnType<SpareSegments['take']> {
    try {
      return await this.#spares.take(minBytes);
    } catch (error) {
      throw isDiskFull(error) ? diskFullError(error) : failedError('make a segment', error);
    }
  }

  /**
   * Writes to a spare segment. If the disk is full, a partial write does no harm, because a spare segment is
   * reused only if it is blank.
   */
  async #put(file: LogFile, bytes: Buffer, offset: number): Promise<void> {
    try {
      await file.write(bytes, offset);
    } catch (error) {
      throw isDiskFull(error) ? diskFullError(error) : failedError('write to the log', error);
    }
  }

  /**
   * Writes a frame durably. If the disk is full, a partial write does no harm, because the next frame goes to
   * the same offset.
   */
  async #putSynced(file: LogFile, bytes: Buffer, offset: number): Promise<void> {
    const { clock } = this.#dependencies;
    const start = clock.now();
    try {
      await file.writeSynced(bytes, offset);
    } catch (error) {
      throw isDiskFull(error) ? diskFullError(error) : failedError('write to the log', error);
    }
    this.#noteSync(clock.now() - start);
  }

  /**
   * Writes the last frame again, and syncs it and the log's directory. The node treats every recovered frame
   * as durable. But if the previous process was killed or its sync failed, the last frame may exist only in
   * the page cache.
   */
  async #rewriteLastFrame(file: LogFile, { lastFrameStart, end }: Segment): Promise<void> {
    const frame = await file.read(lastFrameStart, end - lastFrameStart);
    await orFail('write to the log', file.write(frame, lastFrameStart));
    await this.#sync(file);
    await orFail('sync the log directory', this.#files.syncDirectory(this.#directory));
  }

  /**
   * A failed sync is not repeated: the kernel may have dropped the data, and the next sync would then succeed
   * without it.
   */
  async #sync(file: LogFile): Promise<void> {
    const { clock } = this.#dependencies;
    const start = clock.now();
    await orFail('sync the log', file.sync());
    this.#noteSync(clock.now() - start);
  }

  #noteSync(milliseconds: number): void {
    this.#syncTimes.push(milliseconds);
    if (this.#syncTimes.length > SYNC_TIMES_KEPT) this.#syncTimes.shift();
  }

  #drawNonce(): bigint {
    const draw = (): bigint => BigInt(Math.floor(this.#dependencies.random() * 2 ** 32));
    return (draw() << 32n) | draw();
  }

  #written(segment: Segment, records: readonly LogRecord[]): void {
    this.#lastFrame++;
    for (const record of records) {
      // A `base` record with `replacesLog` invalidates all entries that were written before this record.
      if (record.kind === 'base' && record.replacesLog)
        for (const each of this.#segments) each.highestIndex = 0;
      if (record.kind === 'entry') segment.highestIndex = Math.max(segment.highestIndex, record.entry.index);
    }
  }
}

function sizeOf(records: readonly LogRecord[]): number {
  return records.reduce((sum, record) => sum + recordBytes(record), 0);
}

async function orFail(action: string, work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    throw failedError(action, error);
  }
}

function failedError(action: string, cause: unknown): LogStorageError {
  const reason = messageOf(cause);
  return new LogStorageError(
    'failed',
    `could not ${action}: ${reason}; restart the node when the disk works again`,
    cause,
  );
}

function diskFullError(cause: unknown): LogStorageError {
  return new LogStorageError('diskFull', 'no space left for the consensus log; free some space', cause);
}
