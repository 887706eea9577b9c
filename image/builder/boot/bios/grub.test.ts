/** Runs the machine's own update code against the real GRUB. */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { decodeTable, primarySectors } from '../../../../runtime/base/formats/gpt/gpt.ts';
import { biosTriesFile, encodeNoTries } from '../../../../runtime/machine/updates/bios/bios-tries.ts';
import { markGood } from '../../../../runtime/machine/updates/boot-partition.ts';
import { entriesDirectory, readBootState } from '../../../../runtime/machine/updates/boot-state.ts';
import { installUpdate } from '../../../../runtime/machine/updates/install.ts';
import { markFailed, markForTrial, markStaged } from '../../../../runtime/machine/updates/switch-slot.ts';
import { makeContent, makeDevice, makeUpdate } from '../../../../runtime/machine/updates/testing/update.ts';
import { loaderCommand } from '../../tools/tools.ts';
import { openBiosDisk } from './testing/bios-disk.ts';

const timeout = 900_000;
t.setTimeout(timeout);
const work = t.testdir({ definitions: { 'data.conf': '[Partition]\nType=var\nFactoryReset=yes\n' } });
const disk = await openBiosDisk(work);

async function openMachine(t: Test, words = '') {
  const { device, directory } = makeDevice({ version: '1.9' });
  t.teardown(() => rmSync(directory, { recursive: true }));
  const put = (name: string, bytes: Buffer) =>
    writeFileSync(path.join(entriesDirectory(device), name), bytes);
  put('trivet-a.efi', await disk.kernelImage('1.9', words));
  writeFileSync(biosTriesFile(device), encodeNoTries());
  return {
    device,
    put,
    otherState: () => readBootState(device).other.state,
    async boot(options = {}): Promise<string> {
      const line = await disk.boot(device.paths.bootPartition, options);
      writeFileSync(device.paths.kernelCommandLine, line);
      return line.replace(/ trivet\.esp=[-0-9a-f]{36}/, '');
    },
    async install(version: string): Promise<void> {
      const file = path.join(directory, 'update');
      const content = { ...makeContent(version), kernel: await disk.kernelImage(version) };
      writeFileSync(file, makeUpdate({ version, content }));
      await installUpdate(file, device, { retry: false, tell: () => {} });
    },
  };
}

const old = 'version=1.9 trivet.bios=good';

t.test('GRUB tries a version three times, and keeps one that is marked good', { timeout }, async (t) => {
  const { device, boot, install, otherState } = await openMachine(t);
  await install('1.10');
  for (const _ of [1, 2, 3]) t.equal(await boot(), 'version=1.10 trivet.bios=trial');
  t.equal(await boot(), old);
  t.equal(otherState(), 'failed');
  await t.rejects(install('1.10'), { code: 'failedBefore' });
  await install('1.11');
  await markStaged(device, 'b');
  t.equal(await boot(), old, 'a staged version does not start');
  await markForTrial(device, 'b');
  t.equal(await boot(), 'version=1.11 trivet.bios=trial');
  await markGood(device, 'b');
  t.equal(await boot(), 'version=1.11 trivet.bios=good');
  await markFailed(device, 'b');
  t.equal(await boot(), old, 'a return on request');
});

t.test('GRUB skips a slot that it cannot start or count, and the trial ends', { timeout }, async (t) => {
  const { device, put, boot, otherState } = await openMachine(t);
  const image = await disk.kernelImage('2');
  put('trivet-b+3.efi', Buffer.from(image).fill(0, 0, 512));
  t.strictSame([await boot(), otherState()], [old, 'empty'], 'a power cut during the installation');
  put('trivet-b+3.efi', image.subarray(0, image.indexOf('# GRUB')));
  t.strictSame([await boot(), otherState()], [old, 'failed'], 'the image of an older builder');
  put('trivet-b+3.efi', image);
  await markForTrial(device, 'b');
  t.equal(otherState(), 'trial');
  t.strictSame([await boot({ isReadOnly: true }), otherState()], [`${old} trivet.uncounted=b`, 'failed']);
});

t.test('GRUB passes on the words of a recipe, and runs none of them', { timeout }, async (t) => {
  const { boot } = await openMachine(t, 'memmap=1M$2G ; halt # a="b c" *');
  t.equal(await boot(), 'version=1.9 memmap=1M$2G ; halt # "a=b c" * trivet.bios=good');
});

t.test('GRUB survives the first start and a factory reset', { timeout }, async (t) => {
  truncateSync(disk.file, 64 * 2 ** 20);
  const [loader, ...words] = loaderCommand(disk.packageTree);
  words.push(path.join(disk.packageTree, 'usr/bin/systemd-repart'), `--definitions=${work}/definitions`);
  for (const option of ['--discard=no', '--factory-reset=yes'])
    execFileSync(loader, [...words, '--dry-run=no', '--seed=random', option, disk.file], { stdio: 'pipe' });
  const bytes = readFileSync(disk.file);
  t.equal(decodeTable(bytes).partitions.length, 6);
  t.equal(bytes.indexOf(disk.loader.bootCode), 0);
  t.equal(bytes.indexOf(disk.loader.core), primarySectors * 512);
});
