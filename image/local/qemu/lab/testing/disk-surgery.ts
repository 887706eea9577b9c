/** Reads and changes the disk of a machine that is off. */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { decodeTable, type Partition, primarySectors } from '../../../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../../../runtime/base/formats/gpt/layout.ts';

/** Reads bytes of the disk as the machine sees it. Offset and length are multiples of the sector size. */
export function readDisk(diskFile: string, offset: number, length: number): Buffer {
  const output = `${diskFile}.part`;
  const [from, count] = [offset / sectorSize, length / sectorSize];
  try {
    // qemu-img dd counts from the start of the input, so its `count=` includes the skipped sectors.
    const words = [
      `bs=${sectorSize}`,
      `skip=${from}`,
      `count=${from + count}`,
      `if=${diskFile}`,
      `of=${output}`,
    ];
    execFileSync('qemu-img', ['dd', '-f', 'qcow2', '-O', 'raw', ...words]);
    return readFileSync(output).subarray(0, length);
  } finally {
    rmSync(output, { force: true });
  }
}

/** Overwrites a range of the disk with zeros. */
export function wipeDisk(diskFile: string, offset: number, length: number): void {
  execFileSync('qemu-io', ['-f', 'qcow2', '-c', `write -z ${offset} ${length}`, diskFile], {
    stdio: 'ignore',
  });
}

export function growDisk(diskFile: string, sizeBytes: number): void {
  execFileSync('qemu-img', ['resize', '-q', '-f', 'qcow2', diskFile, String(sizeBytes)]);
}

export function findPartition(diskFile: string, name: string): Partition {
  const { partitions } = decodeTable(readDisk(diskFile, 0, primarySectors * sectorSize));
  const found = partitions.find((partition) => partition.name === name);
  if (found === undefined) throw new Error(`${diskFile} has no partition ${name}`);
  return found;
}

export function offsetOf(partition: Partition): number {
  return partition.firstLba * sectorSize;
}
