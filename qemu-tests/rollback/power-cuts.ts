/**
 * Cuts the power while a device installs a version, or while it tries the version and marks it good. The cuts
 * are at random places in the record of the device's writes. Every second cut is directly after a write to
 * the boot partition. Each resulting disk must boot one of the two versions, and that version must be marked
 * good.
 */
import { closeSync, openSync, readSync, rmSync, truncateSync } from 'node:fs';
import path from 'node:path';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { decodeTable, primarySectors } from '../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../runtime/base/formats/gpt/layout.ts';
import { type Random, seededRandom } from '../../runtime/raft/testing/seeded-random.ts';
import { applyCut, cutAfter } from '../powercut/disk-after-cut.ts';
import { type LogEntry, readWriteLog } from '../powercut/write-log.ts';
import { type CellResult, copyDisk, expect, waitForSystem, withMachine } from './cell.ts';
import { imageOf, makeMachine, type Subject, secondVersion } from './subject.ts';

const diskBytes = 2 * 1024 ** 3;
const installLimitMilliseconds = 2_400_000;

/** When the power is cut: while the device installs the new version, or while it tries the new version. */
export type Occasion = 'installing' | 'trying';

export interface PowerCutOptions {
  readonly cuts: number;
  readonly seed: number;
}

/** The recorded writes of a device, and its disk before these writes. */
interface Recording {
  readonly disk: string;
  /** The log of the writes. */
  readonly file: string;
  readonly entries: readonly LogEntry[];
  /** The first sector after the boot partition. */
  readonly bootPartitionEnd: number;
}

/**
 * Cuts the power several times, and counts how often each of the two versions started afterwards. Rejects at
 * the first disk that does not start as expected. That disk is kept.
 * @param installed the disk of a device that has installed the new version and is about to try it.
 */
export async function runPowerCuts(
  subject: Subject,
  occasion: Occasion,
  installed: string,
  { cuts, seed }: PowerCutOptions,
): Promise<CellResult & { readonly cutsByVersion: Readonly<Record<'first' | 'second', number>> }> {
  const startedAt = performance.now();
  const random = seededRandom(seed);
  const recording = await record(subject, occasion, installed);
  const cutsByVersion = { first: 0, second: 0 };
  let starts = 0;
  for (let cut = 1; cut <= cuts; cut += 1) {
    const name = `${occasion}-cut-${cut}`;
    const disk = copyDisk(recording.disk, path.join(subject.directory, `${name}.raw`));
    truncateSync(disk, diskBytes);
    const count = chooseEnd(recording, random, cut % 2 === 0);
    applyCut(cutAfter(recording.entries.slice(0, count), random), recording.file, disk);
    const where = `cut ${cut} (seed ${seed}), after ${count} of ${recording.entries.length} writes and flushes`;
    // The cut may have torn the partition table, which `imageOf` reads.
    const image = { ...imageOf(recording.disk), file: disk, sizeBytes: diskBytes };
    const result = await withMachine(subject, name, { image }, async (machine) => {
      const system = await waitForSystem(
        machine,
        `a version runs and is good: ${where}`,
        ({ state }) => state === 'good',
      );
      const isSecond = system.slot === 'b';
      const wanted = isSecond ? secondVersion : subject.first.version;
      expect(system.version === wanted, `${where}: slot ${system.slot} runs ${system.version}`);
      cutsByVersion[isSecond ? 'second' : 'first'] += 1;
    });
    starts += result.starts;
  }
  rmSync(recording.file, { force: true });
  return { starts, seconds: (performance.now() - startedAt) / 1000, cutsByVersion };
}

async function record(subject: Subject, occasion: Occasion, installed: string): Promise<Recording> {
  const isInstalling = occasion === 'installing';
  const disk = isInstalling ? subject.first.image.file : installed;
  const updateDisk = copyDisk(subject.updateDisk, path.join(subject.directory, `record-${occasion}.update`));
  const machine = await makeMachine(subject, `record-${occasion}`, {
    image: imageOf(disk),
    recordsWrites: true,
    diskBytes,
    ...(isInstalling ? { endsAtRestart: true, extraDiskFiles: [updateDisk] } : {}),
  });
  try {
    await machine.powerOn();
    await (isInstalling ? machine.untilRestart(installLimitMilliseconds) : untilMarkedGood(machine));
  } finally {
    await machine.close();
  }
  for (const file of [machine.diskFile, updateDisk]) rmSync(file, { force: true });
  const entries = readWriteLog(machine.writeLogFile);
  return { disk, file: machine.writeLogFile, entries, bootPartitionEnd: bootPartitionEnd(disk) };
}

/**
 * Waits until the new version is marked good. The device reports this only after it has written everything.
 */
async function untilMarkedGood(machine: Machine): Promise<void> {
  await waitForSystem(
    machine,
    'the new version is marked good',
    ({ slot, state }) => slot === 'b' && state === 'good',
  );
}

function bootPartitionEnd(disk: string): number {
  const start = Buffer.alloc(primarySectors * sectorSize);
  const descriptor = openSync(disk, 'r');
  try {
    readSync(descriptor, start, 0, start.length, 0);
  } finally {
    closeSync(descriptor);
  }
  const esp = decodeTable(start).partitions.find(({ name }) => name === 'esp')!;
  return esp.firstLba + esp.sectors;
}

/**
 * @returns how many entries of the record the disk has received: up to a random entry, or up to a random
 *   write to the boot partition.
 */
function chooseEnd(
  { entries, bootPartitionEnd: end }: Recording,
  random: Random,
  atBootPartition: boolean,
): number {
  if (!atBootPartition) return 1 + Math.floor(random() * entries.length);
  const writes = entries.flatMap((entry, index) =>
    entry.kind === 'write' && entry.sector < end ? [index] : [],
  );
  return (writes[Math.floor(random() * writes.length)] ?? entries.length - 1) + 1;
}
