/** Runs the initrd's repair of partition tables in this machine's shell, with a file in place of the disk. */
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { encodeTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';

const sectors = 400;
const guid = randomUUID();

function diskWith(names: readonly string[], usedSectors = sectors, diskGuid = guid): Buffer {
  const partitions = names.map((name, index) => ({
    name,
    type: guid,
    guid,
    firstLba: 40 + index,
    sectors: 1,
  }));
  const { primary, backup } = encodeTable({ diskGuid, partitions }, usedSectors);
  const disk = Buffer.alloc(sectors * sectorSize);
  disk.set(primary);
  disk.set(backup, usedSectors * sectorSize - backup.length);
  return disk;
}

const flashed = diskWith(['esp', 'root-a'], 200);
const grown = diskWith(['esp', 'root-a', 'data']);

/** Returns a copy in which these sectors still have the content of the image. */
function withOld(disk: Buffer, first: number, count = 1): Buffer {
  const copy = Buffer.from(disk);
  flashed.copy(copy, first * sectorSize, first * sectorSize, (first + count) * sectorSize);
  return copy;
}

function repair(t: Test, disk: Buffer) {
  const block = { sda: { size: `${sectors}\n` }, sdb: { size: '0\n' } };
  const top = t.testdir({ sys: { block }, dev: { sda: disk }, run: {} });
  const { status } = spawnSync('sh', ['-c', '. ./boot-disk; . ./torn-table; alert() { :; }; repair_tables'], {
    cwd: `${import.meta.dirname}/initrd`,
    env: { PATH: process.env.PATH, top },
  });
  return { status, after: readFileSync(`${top}/dev/sda`) };
}

for (const [part, sector] of Object.entries({ header: 1, entries: 2 }))
  t.test(`a table with the old ${part} is restored from its backup`, async (t) => {
    const { status, after } = repair(t, withOld(grown, sector));
    t.equal(status, 0);
    t.ok(after.equals(grown));
  });

t.test('a damaged header is restored although its entries are intact', async (t) => {
  const { status, after } = repair(t, Buffer.from(grown).fill(0xee, sectorSize + 48, sectorSize + 49));
  t.equal(status, 0);
  t.ok(after.equals(grown));
});

const tornWith = (offset: number): Buffer => withOld(grown, 1).fill(0xee, offset, offset + 1);
const leftAlone = {
  'an intact table, and the backup of an earlier use': withOld(grown, 0, 34),
  'an erased signature': tornWith(sectorSize),
  'a damaged header in its backup': tornWith((sectors - 1) * sectorSize + 48),
  'damaged entries in its backup': tornWith((sectors - 2) * sectorSize),
  'the backup of another disk': withOld(diskWith(['esp', 'root-a', 'data'], sectors, randomUUID()), 1),
  'another system': withOld(diskWith(['esp', 'root-abc']), 1),
};
for (const [what, disk] of Object.entries(leftAlone))
  t.test(`a disk with ${what} is left alone`, async (t) => {
    const { status, after } = repair(t, disk);
    t.equal(status, 1);
    t.ok(after.equals(disk));
  });
