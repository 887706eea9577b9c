import t from 'tap';
import { askInfo, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitForSystem } from '../../rollback/cell.ts';
import { addSecondVersion, imageOf, installUpdate, makeMachine } from '../../rollback/subject.ts';
import {
  needsReleasedImage,
  release,
  unpackReleasedImage,
  updateToPrevious,
} from '../testing/released-image.ts';
import { formingLimitSeconds, readKey, recipe, stageDirectory } from '../testing/stage.ts';

t.setTimeout(7_200_000);

/** Lets one machine form a cluster. By default, the released image waits for three machines. */
const firmwareStrings = [
  `io.systemd.credential.binary:trivet.config=${Buffer.from('cluster: { expect: 1 }\n').toString('base64')}`,
];

t.test('the machine has its data after both steps', needsReleasedImage, async (t) => {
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
  const copyOfDisk = await updateToPrevious(t, subject, { copyOfDisk: old.diskFile, firmwareStrings });
  const installed = await installUpdate(subject, { copyOfDisk, firmwareStrings });

  const machine = await makeMachine(subject, 'new', { image: imageOf(installed), firmwareStrings });
  t.teardown(() => machine.close());
  await machine.powerOn();
  const system = await waitForSystem(machine, 'this version is good', ({ state }) => state === 'good');
  t.has(system, { slot: 'a', other: { slot: 'b', version: '0.5.0' } });
  await waitForCluster([machine], formingLimitSeconds);
  t.equal((await askInfo(machine)).id, id, 'its identity is unchanged');
  t.equal(await readKey(machine, 'story/before'), 'written by the released version');
});
