/** Checks the partition table and its backup. */
import {
  backupSectors,
  decodeTable,
  encodeTable,
  type Partition,
  type PartitionTable,
} from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { type ImageFile, readPrimaryTable, readSectors } from '../inspect/image-file.ts';
import { type CheckResult, failed, fetchAgain, passed } from './result.ts';

const name = 'partition table';

/** Reads both tables and compares them with what we would write, so that every byte is checked. */
export async function checkTable(image: ImageFile) {
  const primary = await readPrimaryTable(image);
  const backup = await readSectors(image, -backupSectors, backupSectors);
  const first = decode(primary);
  const last = decode(asPrimary(backup, primary));
  // Take the backup if the primary table is damaged.
  const table = typeof first === 'string' ? (typeof last === 'string' ? null : last) : first;
  if (table === null) {
    return {
      table,
      result: failed(
        name,
        `neither table can be read: the primary: ${first}; the backup: ${last}`,
        fetchAgain,
      ),
    };
  }
  const needed = neededSectors(table.partitions);
  const mebibytes = (sectors: number): string => `${Math.floor((sectors * sectorSize) / 2 ** 20)} MiB`;
  if (image.sizeBytes < needed * sectorSize || image.sizeBytes % sectorSize !== 0) {
    const detail = `the image is cut off: it has ${image.sizeBytes} bytes, its partitions need ${mebibytes(needed)}`;
    return { table, result: failed(name, detail, fetchAgain) };
  }
  return { table, result: compare(table, image.sizeBytes / sectorSize, primary, backup, { first, last }) };
}

function compare(
  table: PartitionTable,
  diskSectors: number,
  primary: Buffer,
  backup: Buffer,
  decoded: { readonly first: PartitionTable | string; readonly last: PartitionTable | string },
): CheckResult {
  const expected = encodeTable(table, diskSectors);
  // Also accept the boot record `protective`, which some images for a Raspberry Pi have instead of `hybrid`.
  const isFirstGood = [expected, encodeTable(table, diskSectors, 'protective')].some((each) =>
    primary.equals(each.primary),
  );
  const problems = [
    ...(isFirstGood ? [] : [`the primary table is damaged${reason(decoded.first)}`]),
    ...(backup.equals(expected.backup) ? [] : [`the backup at the end is damaged${reason(decoded.last)}`]),
  ];
  if (problems.length > 0) return failed(name, problems.join('; '), fetchAgain);
  return passed(name, `${table.partitions.length} partitions, and the backup is the same`);
}

function reason(decoded: PartitionTable | string): string {
  return typeof decoded === 'string' ? ` (${decoded})` : '';
}

/** Returns the table, or the reason why it cannot be read. */
function decode(start: Uint8Array): PartitionTable | string {
  try {
    return decodeTable(start);
  } catch (error) {
    return (error as Error).message;
  }
}

/** Rearranges the backup like a primary table. The backup has the entries first and the header last. */
function asPrimary(backup: Buffer, primary: Buffer): Buffer {
  const header = backup.subarray(-sectorSize);
  return Buffer.concat([primary.subarray(0, sectorSize), header, backup.subarray(0, -sectorSize)]);
}

function neededSectors(partitions: readonly Partition[]): number {
  return Math.max(0, ...partitions.map(({ firstLba, sectors }) => firstLba + sectors)) + backupSectors;
}
