/** A power cut during the first start can tear the partition table, which a BIOS or u-boot leaves torn. */
import { execFileSync } from 'node:child_process';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { findPartition } from '../../../image/local/qemu/lab/testing/disk-surgery.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import {
  aloneRecipe,
  formingLimitSeconds,
  stageDirectory,
  stageImage,
  stageLab,
  waitForConsole,
  withBootFiles,
} from '../testing/stage.ts';

const timeout = 3_000_000;
t.setTimeout(2 * timeout);

const chains = [
  { name: 'a BIOS', recipe: aloneRecipe, hasBios: true },
  { name: 'u-boot', recipe: 'recipes/raspberry-pi-4.yaml', hasBios: false },
];
const alone = { 'trivet.yaml': 'cluster: { expect: 1 }\nnode: { containers: off }\n' };

for (const { name, recipe, hasBios } of chains)
  t.test(
    `a machine with ${name} starts although its table has the image’s header`,
    { timeout },
    async (t) => {
      const image = withBootFiles(await stageImage(recipe), stageDirectory(t), alone);
      const machine = await stageLab(t, image, { direct: false, memoryMebibytes: 1024 }).addMachine({
        hasBios,
      });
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
    },
  );
