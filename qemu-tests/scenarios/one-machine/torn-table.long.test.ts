/** A power cut during the first start can tear the partition table, and a BIOS does not repair it. */
import { execFileSync } from 'node:child_process';
import t from 'tap';
import { findPartition } from '../../../image/local/qemu/lab/disk-surgery.ts';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab, waitForConsole } from '../testing/stage.ts';

const timeout = 3_000_000;
t.setTimeout(timeout);

t.test('a machine with a BIOS starts although its table has the image’s header', { timeout }, async (t) => {
  const image = await stageImage(aloneRecipe);
  const machine = await stageLab(t, image, { direct: false }).addMachine({ hasBios: true });
  await machine.powerOn();
  await waitForCluster([machine], formingLimitSeconds);
  await machine.cutPower();
  const data = findPartition(machine.diskFile, 'data');
  const write = `write -s ${image.file} 0 ${2 * sectorSize}`;
  execFileSync('qemu-io', ['-f', 'qcow2', '-c', write, machine.diskFile]);
  t.throws(() => findPartition(machine.diskFile, 'data'), /entries are damaged/);

  await machine.powerOn();
  await waitForConsole(machine, /was torn, and is restored/, formingLimitSeconds);
  await waitForCluster([machine], formingLimitSeconds);
  await machine.cutPower();
  t.strictSame(findPartition(machine.diskFile, 'data'), data);
});
