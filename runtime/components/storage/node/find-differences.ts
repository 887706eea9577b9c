/**
 * Finds the blocks in which two copies differ while pods write to them. A write reaches the two disks at
 * different moments, so a block counts only if it has stayed different, and unchanged on both, for longer
 * than a write can take.
 */
import { pause } from '../../../base/clock.ts';
import type { ComponentContext } from '../../component.ts';
import { pieceBlocks } from '../calls.ts';

export interface ComparedPair extends Pick<ComponentContext, 'clock' | 'signal'> {
  /** Returns the checksums of both copies. Rejects unless the copies are mirrored. */
  readonly read: (first: number, count: number) => Promise<readonly [own: string, other: string]>;
}

export interface Differences {
  /** The first block that was not compared. */
  readonly next: number;
  readonly differing: number;
  /** How many of these blocks each disk cannot read. */
  readonly unreadable: readonly [own: number, other: number];
}

/** The checksums of both copies, by block. */
type Suspects = ReadonlyMap<number, readonly [own: string, other: string]>;

const checksumCharacters = 8;
const unreadableChecksum = '-'.repeat(checksumCharacters);
/** The second pause is longer than DRBD waits for the other disk. */
const settleMilliseconds = [2_000, 45_000];
/** A stretch ends after this time, so that a site that is off at night keeps its progress. */
const stretchMilliseconds = 600_000;
const maxSuspects = 10_000;
/** Together, these limit a comparison to 16 MiB a second, and to a quarter of the slower disk's time. */
const minPauseMilliseconds = 250;
const pauseFactor = 3;

/** Compares a stretch of blocks from `first` on, at most up to `end`. */
export async function findDifferences(pair: ComparedPair, first: number, end: number): Promise<Differences> {
  const { clock, signal } = pair;
  const deadline = clock.now() + stretchMilliseconds;
  let suspects = new Map<number, readonly [string, string]>();
  let next = first;
  while (next < end && clock.now() < deadline && suspects.size < maxSuspects) {
    const count = Math.min(pieceBlocks, end - next);
    for (const [block, sums] of await readPiece(pair, next, count)) suspects.set(block, sums);
    next += count;
  }
  for (const milliseconds of settleMilliseconds) {
    if (suspects.size === 0) break;
    await pause(clock, milliseconds, signal);
    suspects = await keepUnchanged(pair, suspects);
  }
  const unreadableOn = (side: 0 | 1): number =>
    [...suspects.values()].filter((sums) => sums[side] === unreadableChecksum).length;
  return { next, differing: suspects.size, unreadable: [unreadableOn(0), unreadableOn(1)] };
}

async function keepUnchanged(pair: ComparedPair, suspects: Suspects) {
  const kept = new Map<number, readonly [string, string]>();
  const blocks = [...suspects.keys()];
  for (const some of Map.groupBy(blocks, (block) => Math.floor(block / pieceBlocks)).values()) {
    const [first, last] = [Math.min(...some), Math.max(...some)];
    for (const [block, sums] of await readPiece(pair, first, last - first + 1))
      if (suspects.get(block)?.join() === sums.join()) kept.set(block, sums);
  }
  return kept;
}

async function readPiece(
  { read, clock, signal }: ComparedPair,
  first: number,
  count: number,
): Promise<Suspects> {
  signal.throwIfAborted();
  const began = clock.now();
  const [own, other] = await read(first, count);
  if ([own, other].some(({ length }) => length !== count * checksumCharacters))
    throw new Error('a copy has sent too few checksums');
  const suspects = new Map<number, readonly [string, string]>();
  for (let index = 0; index < count; index += 1) {
    const at = (text: string) => text.slice(index * checksumCharacters, (index + 1) * checksumCharacters);
    if (at(own) !== at(other) || at(own) === unreadableChecksum)
      suspects.set(first + index, [at(own), at(other)]);
  }
  await pause(clock, Math.max(minPauseMilliseconds, pauseFactor * (clock.now() - began)), signal);
  return suspects;
}
