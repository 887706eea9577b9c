/**
 * For a short series of writes, lists the possible disk contents after a power cut at each of the sectors.
 * `disk-after-cut.ts` chooses one random cut instead. Pure.
 */
import type { Random } from '../../runtime/raft/testing/seeded-random.ts';
import type { Piece } from './disk-after-cut.ts';
import { sectorBytes } from './layout.ts';
import type { LogEntry } from './write-log.ts';

/** For a batch with more sectors than this, `selectionsOf` does not list every subset. */
const maxSectorsForAll = 8;
const randomSelections = 50;

/** Splits the writes into single sectors, and groups the sectors into batches. Each flush ends a batch. */
export function batchesOf(entries: readonly LogEntry[]): readonly (readonly Piece[])[] {
  const batches: Piece[][] = [[]];
  for (const entry of entries) {
    if (entry.kind === 'flush') batches.push([]);
    if (entry.kind !== 'write') continue;
    for (let i = 0; i < entry.sectors; i += 1)
      batches
        .at(-1)!
        .push({ sector: entry.sector + i, sectors: 1, dataOffset: entry.dataOffset + i * sectorBytes });
  }
  return batches.filter((batch) => batch.length > 0);
}

/**
 * Lists the subsets of a batch's sectors that a disk may have stored at a power cut. For a small batch,
 * returns all subsets. For a large batch, returns every prefix, every sector alone, all sectors but one, and
 * some random subsets.
 */
export function selectionsOf<Sector>(
  batch: readonly Sector[],
  random: Random,
): readonly (readonly Sector[])[] {
  if (batch.length <= maxSectorsForAll)
    return Array.from({ length: 2 ** batch.length }, (_, bits) => batch.filter((_, i) => (bits >> i) & 1));
  return [
    ...batch.flatMap((sector, i) => [batch.slice(0, i + 1), [sector], batch.toSpliced(i, 1)]),
    ...Array.from({ length: randomSelections }, () => batch.filter(() => random() < 0.5)),
  ];
}
