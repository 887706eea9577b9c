import { randomBytes, randomUUID } from 'node:crypto';
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import t, { type Test } from 'tap';
import { decodeTable } from '../../base/formats/gpt/gpt.ts';
import { readContent } from '../disks/disk-content.ts';
import type { InstallerHost } from './installer-host.ts';
import { describeContent, type InstallerManifest } from './medium.ts';
import { runInstaller } from './run-installer.ts';
import { foundDisk } from './testing/found-disk.ts';
import { hasRemains, isUnfinished } from './write-system.ts';

const mebibyte = 2 ** 20;
const root = randomBytes(9000);

async function openMachine(t: Test) {
  const work = t.testdir({
    medium: { esp: 'boot', 'root-a': root },
    disk: Buffer.alloc(24 * mebibyte, 0xff),
  });
  const paths = { work, medium: `${work}/medium`, manifest: `${work}/manifest` };
  const disk = { file: `${work}/disk`, sizeBytes: 24 * mebibyte };
  const partitions = ['esp', 'root-a'].map((name, index) => ({
    name,
    type: randomUUID(),
    guid: randomUUID(),
    firstLba: 2048 * (index + 1),
    sectors: 2048,
  }));
  const manifest: InstallerManifest = {
    title: 'shop 1',
    disk: { ifSeveral: 'refuse', ifNotEmpty: 'refuse' },
    table: { diskGuid: randomUUID(), partitions },
    imageBytes: 4 * mebibyte,
    minDiskBytes: disk.sizeBytes,
    loader: 'a.efi',
    contents: {
      esp: await describeContent(`${paths.medium}/esp`),
      'root-a': await describeContent(`${paths.medium}/root-a`),
    },
  };
  writeFileSync(paths.manifest, JSON.stringify(manifest));
  const boot = async (changes: Partial<InstallerHost> = {}): Promise<string> => {
    let screen = '';
    const restarts = await runInstaller({
      paths,
      listDisks: () => [
        foundDisk({ ...disk, content: readContent(disk), isUnfinished: isUnfinished(disk.file) }),
      ],
      readSerial: () => 'PC-1',
      isReinstalling: () => false,
      run: () => 'Boot0004* Trivet\tHD(1)',
      pauseOneSecond: async () => {},
      ...changes,
      tell: (text) => {
        screen += `${text}\n`;
        changes.tell?.(text);
      },
    });
    return screen + (restarts ? 'restart' : 'halt');
  };
  const damage = (at: number): void => {
    const descriptor = openSync(disk.file, 'r+');
    writeSync(descriptor, 'other bytes', at);
    closeSync(descriptor);
  };
  return { paths, disk, manifest, boot, damage };
}

t.test('runInstaller does not finish a disk that loses data, and tries it again', async (t) => {
  const { disk, manifest, boot, damage } = await openMachine(t);
  const tell = (text: string) => text === 'Reading back' && damage(2 * mebibyte);
  t.match(await boot({ tell }), /FAILED .* does not return what was written.*halt$/s);
  t.match(await boot(), /unfinished installation.*\nINSTALLED.*restart$/s);
  const bytes = readFileSync(disk.file);
  const [esp, ...slots] = decodeTable(bytes).partitions;
  const { guid } = manifest.table.partitions[0]!;
  t.not(esp?.guid, guid, 'the boot partition has a GUID of its own');
  t.strictSame([{ ...esp, guid }, ...slots], manifest.table.partitions);
  t.equal(bytes.indexOf(root), 2 * mebibyte);
  t.notOk(isUnfinished(disk.file));
  damage(1024 + 128 + 56);
  t.ok(hasRemains(disk), 'the backup of the partition table still shows Trivet');
});

t.test('runInstaller leaves an unfinished disk alone that has become part of a RAID', async (t) => {
  const { boot, damage } = await openMachine(t);
  await boot({ tell: (text) => text === 'Reading back' && damage(mebibyte) });
  damage(4096);
  t.match(await boot(), /NOT INSTALLED.*has data.*halt$/s);
});

t.test('runInstaller writes nothing from a damaged medium, or for a stranger', async (t) => {
  const { paths, disk, boot } = await openMachine(t);
  writeFileSync(`${paths.medium}/root-a`, root.subarray(1));
  t.match(await boot(), /is damaged.*halt$/s);
  writeFileSync(`${paths.medium}/machines.json`, '[{"serial":"PC-2","files":{}}]');
  t.match(await boot(), '"PC-1" is not listed');
  t.match(await boot({ readSerial: () => null }), 'has no serial number');
  writeFileSync(`${paths.medium}/machines.json`, 'hunter2');
  t.notMatch(await boot(), 'hunter2');
  t.equal(readContent(disk).kind, 'empty');
});

t.test('runInstaller waits for a slow disk, and stops if the firmware takes no boot entry', async (t) => {
  const { disk, boot } = await openMachine(t);
  const disks = [foundDisk(disk), foundDisk({ reservedFor: 'system' })];
  let looks = 0;
  const screen = await boot({ listDisks: () => disks.slice(0, ++looks > 8 ? 2 : 1), run: () => '' });
  t.match(screen, /ALREADY INSTALLED.*Remove the stick.*halt$/s);
});

t.test('runInstaller writes the code for a BIOS, and repeats that after a power cut', async (t) => {
  const { paths, disk, manifest, boot, damage } = await openMachine(t);
  const bios = { bootCode: btoa('first'), core: btoa('core') };
  writeFileSync(paths.manifest, JSON.stringify({ ...manifest, bios }));
  const run = () => t.fail('a BIOS has no boot entries') as never;
  t.match(await boot({ hasBios: true, run }), /^INSTALLED.*restart$/ms);
  const written = readFileSync(disk.file);
  t.strictSame(
    [0, 34 * 512].map((at) => String(written.subarray(at, at + 5))),
    ['first', 'core\0'],
  );
  writeFileSync(disk.file, written.fill('Nearly finished installation of Trivet\n', 0, 512));
  t.ok(isUnfinished(disk.file));
  damage(4096);
  t.notOk(isUnfinished(disk.file), 'another program has taken the disk');
});

t.test('over the network, only a system that still waits for its test is replaced', async (t) => {
  const bootWith = async (marker: string | null) => {
    const { disk, boot, paths } = await openMachine(t);
    // This ends an installation at its first step, which needs no real boot partition.
    writeFileSync(`${paths.medium}/root-a`, '');
    const run = (program: string, ...words: string[]): string => {
      if (program === 'mount' && words.includes('ro') && marker !== null)
        writeFileSync(`${words.at(-1)}/line-test.url`, marker);
      return 'Boot0004* Trivet\tHD(1)';
    };
    const listDisks = () => [foundDisk({ ...disk, reservedFor: 'system' })];
    return await boot({ reportUrl: 'http://line/new', listDisks, run });
  };
  t.match(await bootWith('http://line/new'), /ALREADY INSTALLED.*restart$/s);
  t.match(await bootWith('http://line/old'), /\nChecking the image\n/);
  t.match(await bootWith(null), /Nothing was written.*with a bundle or with data.*halt$/s);
});
