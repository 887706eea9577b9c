/**
 * Computes what a disk may contain after a power cut. All flushed writes are there. For the unflushed writes,
 * there are five cases: the disk has stored none, all, only the first ones, a random selection, or only some
 * sectors of each write. `cutAfter` is pure.
 *
 * In this model, a flush protects all writes that began before it. A real disk may lose writes that were
 * still in progress at the flush. This difference matters only to programs that flush before their writes
 * have ended.
 */
import { closeSync, openSync, readSync, writeSync } from 'node:fs';
import { pick, type Random } from '../../runtime/raft/testing/seeded-random.ts';
import { sectorBytes } from './layout.ts';
import type { LogEntry } from './write-log.ts';

const fates = ['none', 'all', 'first', 'some', 'torn'] as const;
/** Which of the unflushed writes the disk has stored. */
export type Fate = (typeof fates)[number];

/** A range of sectors to copy from the log to the disk. `dataOffset` is the offset of the data in the log. */
export interface Piece {
  readonly sector: number;
  readonly sectors: number;
  readonly dataOffset: number;
}

export interface Cut {
  readonly fate: Fate;
  /** The number of writes that were not flushed, and how many of them were lost or torn. */
  readonly unflushed: number;
  readonly lost: number;
  /** To be copied in this order. */
  readonly pieces: readonly Piece[];
}

/**
 * Computes what the disk has stored after a power cut directly after `entries`. `flushesCountUntil` is an
 * offset in the log, and simulates a disk that lies: flushes that end after this offset have no effect, and
 * `fua` makes no write durable.
 */
export function cutAfter(
  entries: readonly LogEntry[],
  random: Random,
  { fate = pick(random, fates), flushesCountUntil = Number.POSITIVE_INFINITY } = {},
): Cut {
  const lastFlush = entries.findLastIndex(({ kind, end }) => kind === 'flush' && end <= flushesCountUntil);
  const pieces: Piece[] = [];
  let unflushed = 0;
  let lost = 0;
  const waiting = entries.slice(lastFlush + 1).filter((entry) => entry.kind === 'write' && !entry.fua).length;
  const firstLost = Math.floor(random() * (waiting + 1));
  entries.forEach((entry, index) => {
    if (entry.kind !== 'write') return;
    if (index < lastFlush || (entry.fua && flushesCountUntil === Number.POSITIVE_INFINITY)) {
      pieces.push(entry);
      return;
    }
    const kept = survivors(entry, fate, unflushed < firstLost, random);
    // Not `push(...kept)`: a torn write of many megabytes has more pieces than a call can have arguments.
    for (const piece of kept) pieces.push(piece);
    unflushed += 1;
    if (kept.reduce((sum, piece) => sum + piece.sectors, 0) < entry.sectors) lost += 1;
  });
  return { fate, unflushed, lost, pieces };
}

function survivors(
  write: Piece & { readonly kind: 'write' },
  fate: Fate,
  isAmongFirst: boolean,
  random: Random,
): Piece[] {
  switch (fate) {
    case 'none':
      return [];
    case 'all':
      return [write];
    case 'first':
      return isAmongFirst ? [write] : [];
    case 'some':
      return random() < 0.5 ? [write] : [];
    case 'torn':
      return Array.from({ length: write.sectors }, (_, i) => ({
        sector: write.sector + i,
        sectors: 1,
        dataOffset: write.dataOffset + i * sectorBytes,
      })).filter(() => random() < 0.5);
  }
}

/** Writes the pieces to a raw disk. */
export function applyCut(cut: Cut, logFile: string, diskFile: string): void {
  const [log, disk] = [openSync(logFile, 'r'), openSync(diskFile, 'r+')];
  try {
    for (const { sector, sectors, dataOffset } of cut.pieces) {
      const data = Buffer.alloc(sectors * sectorBytes);
      readSync(log, data, 0, data.length, dataOffset);
      writeSync(disk, data, 0, data.length, sector * sectorBytes);
    }
  } finally {
    closeSync(log);
    closeSync(disk);
  }
}
