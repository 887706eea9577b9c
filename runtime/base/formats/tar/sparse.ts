/**
 * Reads where a sparse file has data. Supports the pax formats 0.1 and 1.0 of GNU tar, as described in
 * tar(5).
 */
import { blockSize } from './layout.ts';

/** A part of a sparse file that is stored. The rest of the file is zeros. */
export interface Segment {
  /** The position in the unpacked file. */
  readonly at: number;
  readonly sizeBytes: number;
}

interface SparseFile {
  /** The size of the unpacked file. */
  readonly sizeBytes: number;
  /** The position in the archive from which the segments follow each other. */
  readonly offset: number;
  readonly segments: readonly Segment[];
}

type Stored = Omit<SparseFile, 'segments'>;
type Read = (offset: number, length: number) => Uint8Array;

export const sparsePrefix = 'GNU.sparse.';

/**
 * @param record returns a pax record of the entry, by its key after `sparsePrefix`
 * @param stored the entry's content in the archive
 * @returns null if the entry is damaged or has another format
 */
export function readSparse(
  record: (key: string) => string | null,
  stored: Stored,
  read: Read,
): SparseFile | null {
  const { numbers, mapBytes } =
    record('major') === '1'
      ? readMap(stored, read)
      : { numbers: record('map')?.split(',') ?? [], mapBytes: 0 };
  const size = record('realsize') ?? record('size') ?? '';
  if (numbers.length % 2 !== 0 || ![size, ...numbers].every((text) => /^\d{1,15}$/.test(text))) return null;
  const segments = Array.from({ length: numbers.length / 2 }, (_, index) => ({
    at: Number(numbers[2 * index]),
    sizeBytes: Number(numbers[2 * index + 1]),
  }));
  const isOrdered = segments.every(
    ({ at, sizeBytes }, index) => at + sizeBytes <= (segments[index + 1]?.at ?? Number(size)),
  );
  const totalBytes = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, mapBytes);
  if (!isOrdered || totalBytes !== stored.sizeBytes) return null;
  return { sizeBytes: Number(size), offset: stored.offset + mapBytes, segments };
}

/** In format 1.0, the content begins with lines: the number of segments, then each position and size. */
function readMap({ offset, sizeBytes }: Stored, read: Read) {
  const lines = [''];
  let mapBytes = 0;
  while (mapBytes < sizeBytes && lines.length <= 2 * Number(lines[0]) + 1) {
    const block = Buffer.from(read(offset + mapBytes, blockSize)).toString('latin1');
    if (!block.includes('\n')) break;
    lines.push(...`${lines.pop()}${block}`.split('\n'));
    mapBytes += blockSize;
  }
  return { numbers: lines.slice(1, 2 * Number(lines[0]) + 1), mapBytes };
}
