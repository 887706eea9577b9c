/** Boots a machine with its firmware beside a foreign disk and another Trivet disk. Neither may change. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { makeUpdateDisk } from '../../../image/local/qemu/lab/testing/update-disk.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { ClusterStatus } from '../../../runtime/admin/protocol.ts';
import { encodeTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { buildRecipe, readBuildReport } from '../../trivet-command.ts';
import {
  aloneRecipe,
  formingLimitSeconds,
  stageDirectory,
  stageImage,
  stageLab,
  waitForConsole,
} from '../testing/stage.ts';

t.setTimeout(7_200_000);

const directory = stageDirectory(t);
const at = (name: string): string => path.join(directory, name);
const image = await stageImage(aloneRecipe);
const [foreign, used] = [at('foreign.raw'), at('used.raw')];
const hashOf = (files: readonly string[]): string => execFileSync('sha256sum', files, { encoding: 'utf8' });

/** Has FAT in a partition `data`, and an empty partition `esp`. */
function makeForeignDisk(): void {
  const type = '0fc63daf-8483-4772-8e79-3d69d8477de4';
  const partitions = [
    { name: 'data', type, guid: randomUUID(), firstLba: 2048, sectors: 400_000 },
    { name: 'esp', type, guid: randomUUID(), firstLba: 409_600, sectors: 2048 },
  ];
  const { primary, backup } = encodeTable({ diskGuid: randomUUID(), partitions }, 2 ** 19);
  writeFileSync(foreign, primary);
  truncateSync(foreign, 2 ** 28 - backup.length);
  writeFileSync(foreign, backup, { flag: 'a' });
  execFileSync('mkfs.fat', ['--offset', '2048', foreign, '200000'], { stdio: 'ignore' });
}

function flash(name: string): string {
  execFileSync('cp', ['--sparse=always', image.file, at(name)]);
  truncateSync(at(name), 2 ** 30);
  return at(name);
}

type Attached = readonly [file: string, device: string];

/**
 * The lab's own disk comes first. It is one more disk with the same image, unless no device has a boot index.
 */
async function bootBeside(
  t: Test,
  disks: readonly Attached[],
  use?: (machine: Machine) => Promise<void>,
): Promise<void> {
  const lab = stageLab(t, image, {});
  const machine = await lab.addMachine({ hasHotPlugSlot: true, diskBytes: 2 ** 30 });
  const others = disks.filter(([, device]) => !device.includes('bootindex')).map(([file]) => file);
  if (others.length < disks.length) others.push(machine.diskFile);
  const before = hashOf(others);
  const extraArguments = disks.flatMap(([file, device], index) => [
    '-drive',
    `if=none,id=other${index},format=raw,file=${file}`,
    '-device',
    `${device},drive=other${index}`,
  ]);
  await machine.powerOn({ extraArguments });
  await waitForCluster([machine], formingLimitSeconds);
  const { warnings } = (await machine.request('status')) as ClusterStatus;
  t.match(warnings.join('\n'), /has another Trivet system.*Remove that disk/);
  t.match(machine.console.lines.join('\n'), /its partition "data" is left alone/);
  await use?.(machine);
  await machine.powerOff();
  t.equal(hashOf(others), before, 'the other disks are unchanged');
}

const virtio = 'virtio-blk-pci';
makeForeignDisk();

await t.test('the boot disk comes last', (t) =>
  bootBeside(t, [
    [foreign, virtio],
    [flash('used.raw'), `${virtio},bootindex=0`],
  ]),
);

await t.test('the boot disk is on the last port of SATA, after a disk that was used', (t) =>
  bootBeside(t, [
    [used, 'ide-hd,bus=ide.0'],
    [foreign, 'ide-hd,bus=ide.1'],
    [flash('new.raw'), 'ide-hd,bus=ide.2,bootindex=0'],
  ]),
);

await t.test('the boot disk comes first, and takes an update from a stick', async (t) => {
  writeFileSync(at('newer.yaml'), `extends: ${path.resolve(aloneRecipe)}\nversion: "9"\n`);
  await buildRecipe(at('newer.yaml'), { outputDirectory: at('out'), quiet: true });
  await makeUpdateDisk(path.join(at('out'), readBuildReport(at('out')).files.update), at('stick.raw'));
  await bootBeside(
    t,
    [
      [used, virtio],
      [foreign, virtio],
    ],
    async (machine) => {
      await machine.plugDisk(at('stick.raw'));
      await waitForConsole(machine, /Version 9 is good/, 3 * formingLimitSeconds);
    },
  );
});
