/**
 * Tests that a machine with the first released image installs the current version from a disk, and keeps its
 * data. If the current version fails on the machine, the released version runs again with the same data.
 */
import path from 'node:path';
import t, { type Test } from 'tap';
import { askInfo, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { copyDisk, runCell, waitForSystem } from '../../rollback/cell.ts';
import { addSecondVersion, imageOf, installUpdate, makeMachine } from '../../rollback/subject.ts';
import { needsReleasedImage, release, unpackReleasedImage } from '../testing/released-image.ts';
import { formingLimitSeconds, readKey, recipe, stageDirectory } from '../testing/stage.ts';

t.setTimeout(7_200_000);

/** Lets one machine form a cluster. By default, the released image waits for three machines. */
const firmwareStrings = [
  `io.systemd.credential.binary:trivet.config=${Buffer.from('cluster: { expect: 1 }\n').toString('base64')}`,
];

t.test(
  'a released machine installs the current version, and returns to the released one after a failure',
  needsReleasedImage,
  async (t) => {
    const directory = stageDirectory(t);
    const image = unpackReleasedImage(directory);
    const subject = await addSecondVersion(
      { name: 'cloud-x86_64', recipe, architecture: 'x86_64', image, version: release },
      directory,
    );

    const old = await makeMachine(subject, 'old', { firmwareStrings });
    t.teardown(() => old.close());
    await old.powerOn();
    await waitForCluster([old], formingLimitSeconds);
    await putKey(old, 'story/before', 'written by the released version');
    const { id } = await askInfo(old);
    await old.powerOff();
    const installed = await installUpdate(subject, { copyOfDisk: old.diskFile, firmwareStrings });

    const expectData = async (t: Test, machine: Machine): Promise<void> => {
      await waitForCluster([machine], formingLimitSeconds);
      t.equal((await askInfo(machine)).id, id, 'its identity is unchanged');
      t.equal(await readKey(machine, 'story/before'), 'written by the released version');
    };

    await t.test('the current version is marked good, and has the data', async (t) => {
      const disk = copyDisk(installed, path.join(subject.directory, 'stays.raw'));
      const machine = await makeMachine(subject, 'stays', { image: imageOf(disk), firmwareStrings });
      t.teardown(() => machine.close());
      await machine.powerOn();
      const system = await waitForSystem(machine, 'this version is good', ({ state }) => state === 'good');
      t.match(system, { slot: /^b$/, other: { slot: /^a$/, version: release } });
      await expectData(t as Test, machine);
    });

    await t.test('the released version has the data after a failed trial', async (t) => {
      const { starts } = await runCell(subject, 'agent-crashes', installed, {
        lastTry: true,
        machine: { firmwareStrings },
        check: (machine) => expectData(t as Test, machine),
      });
      t.equal(starts, 2);
    });
  },
);
