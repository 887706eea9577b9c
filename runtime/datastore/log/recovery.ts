/**
 * Reads the log when a node starts. Frames are written one after the other, and each is synced before the
 * next. An invalid last frame is therefore a write that a power failure interrupted. That write was never
 * reported as durable, so the frame is ignored and later overwritten. Any other invalid data is damage: this
 * node has lost data that it had acknowledged, and must not vote.
 */

import { join } from 'node:path';
import type { HardState } from '../../raft/types.ts';
import { LogStorageError } from './errors.ts';
import type { FileLayer } from './files.ts';
import { SEGMENT_HEADER_BYTES } from './layout.ts';
import { parseSegmentName } from './names.ts';
import { Replay } from './replay.ts';
import { decodeFrame, decodeSegmentHeader, type Frame, findFrame, type SegmentHeader } from './segment.ts';
import { isAllZero } from './zeros.ts';

/** A segment file that `recoverLog` has found. */
export interface FoundSegment {
  readonly path: string;
  readonly sequence: number;
  readonly bytes: number;
  readonly nonce: bigint;
  /**
   * The offset at which `SegmentWriter.open` starts to rewrite the last valid frame. Usually this is the
   * frame's own offset. For the first frame of a segment it is 0, so that the header is rewritten too.
   */
  readonly lastFrameStart: number;
  /** Offset for the next frame. */
  readonly end: number;
  /**
   * The highest index of the segment's entries; 0 if there are none. Entries do not count if a snapshot has
   * replaced them, that is, if a later `base` record has `replacesLog`.
   */
  highestIndex: number;
}

export interface Recovery {
  readonly replay: Replay;
  readonly segments: readonly FoundSegment[];
  /** The number of the last valid frame; 0 if there is none. */
  readonly lastFrame: number;
  readonly truncatedTail: boolean;
  readonly damaged: string | null;
}

export async function recoverLog(files: FileLayer, directory: string): Promise<Recovery> {
  const reader = new LogReader();
  const names = (await files.list(directory)).filter((name) => parseSegmentName(name) !== null);
  for (const [position, name] of names.entries()) {
    const path = join(directory, name);
    reader.read(path, parseSegmentName(name)!, await readFile(files, path), position === names.length - 1);
  }
  return reader.finish();
}

async function readFile(files: FileLayer, path: string): Promise<Buffer> {
  const file = await files.open(path);
  try {
    return await file.read(0, await file.size());
  } finally {
    await file.close();
  }
}

class LogReader {
  readonly #replay = new Replay();
  readonly #segments: FoundSegment[] = [];
  /**
   * The newest term and vote in any valid frame, even after damage. They must survive when the log is reset.
   */
  #newestHardState: HardState | null = null;
  #lastFrame = 0;
  /** The highest index in the segment that is being read. */
  #highestIndex = 0;
  #truncatedTail = false;
  #damaged: string | null = null;

  read(path: string, sequence: number, segment: Buffer, isLast: boolean): void {
    const header = this.#readHeader(path, sequence, segment);
    const place = { path, sequence, bytes: segment.length };
    if (header === null) {
      const { length } = segment;
      this.#segments.push({ ...place, nonce: 0n, lastFrameStart: length, end: length, highestIndex: 0 });
      return;
    }
    this.#highestIndex = 0;
    let end = SEGMENT_HEADER_BYTES;
    let lastFrameStart = 0;
    for (let frame = decodeFrame(segment, header.nonce, end); frame !== null;) {
      this.#play(path, frame);
      lastFrameStart = end === SEGMENT_HEADER_BYTES ? 0 : end;
      end = frame.end;
      frame = decodeFrame(segment, header.nonce, end);
    }
    this.#checkRest(path, segment, header.nonce, end, isLast);
    this.#segments.push({
      ...place,
      nonce: header.nonce,
      lastFrameStart,
      end,
      highestIndex: this.#highestIndex,
    });
  }

  finish(): Recovery {
    if (this.#replay.gap) this.#damage('entries are missing');
    if (this.#damaged !== null) this.#replay.hardState = this.#newestHardState;
    return {
      replay: this.#replay,
      segments: this.#segments,
      lastFrame: this.#lastFrame,
      truncatedTail: this.#truncatedTail,
      damaged: this.#damaged,
    };
  }

  #readHeader(path: string, sequence: number, segment: Buffer): SegmentHeader | null {
    const result = decodeSegmentHeader(segment);
    if (result.kind === 'otherVersion') {
      const advice = 'start the version that wrote it, or let the node rejoin with an empty directory';
      throw new LogStorageError(
        'version',
        `${path}: log format ${result.version}, this program knows 1; ${advice}`,
      );
    }
    const previous = this.#segments.at(-1)?.sequence;
    if (previous !== undefined && sequence !== previous + 1)
      this.#damage(`${path}: the segment before it is missing`);
    if (result.kind === 'ok' && result.header.sequence === sequence) return result.header;
    // The header was durable before the file got its name, so this is damage and not an interrupted write.
    this.#damage(`${path}: the header is damaged`);
    return null;
  }

  #play(path: string, frame: Frame): void {
    const follows = this.#lastFrame === 0 || frame.number === this.#lastFrame + 1;
    if (!follows)
      this.#damage(`${path}: frame ${frame.number} comes directly after frame ${this.#lastFrame}`);
    this.#lastFrame = Math.max(this.#lastFrame, frame.number);
    for (const record of frame.records) {
      if (record.kind === 'hardState') this.#noteHardState(record.hardState);
      // After damage, records can be missing, so the records after it are not applied.
      if (this.#damaged !== null) continue;
      this.#replay.apply(record);
      if (record.kind === 'entry') this.#highestIndex = Math.max(this.#highestIndex, record.entry.index);
      if (record.kind === 'base' && record.replacesLog) this.#forgetEntries();
    }
  }

  #forgetEntries(): void {
    this.#highestIndex = 0;
    for (const segment of this.#segments) segment.highestIndex = 0;
  }

  /** Checks the bytes after a segment's last valid frame. */
  #checkRest(path: string, segment: Buffer, nonce: bigint, end: number, isLast: boolean): void {
    for (
      let frame = findFrame(segment, nonce, end);
      frame !== null;
      frame = findFrame(segment, nonce, frame.end)
    ) {
      this.#damage(`${path}: bad bytes at ${end}, before frame ${frame.number}`);
      this.#play(path, frame);
    }
    // A segment gets its name only after its first frame is durable, so an invalid first frame is damage.
    if (end === SEGMENT_HEADER_BYTES) this.#damage(`${path}: the first frame is damaged`);
    if (isLast && !isAllZero(segment.subarray(end))) this.#truncatedTail = this.#damaged === null;
  }

  #noteHardState(state: HardState): void {
    const newest = this.#newestHardState;
    // Terms only increase, and a vote is never withdrawn within a term.
    if (newest === null || state.term > newest.term || (state.term === newest.term && state.vote !== null)) {
      this.#newestHardState = state;
    }
  }

  #damage(reason: string): void {
    this.#damaged ??= reason;
  }
}
