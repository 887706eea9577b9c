/**
 * Tests that a PC with version 0.3.0 takes 0.5.0 and then the current update, with its further drivers.
 */
import t from 'tap';
import { askInfo, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitForSystem } from '../../rollback/cell.ts';
import { addSecondVersion, imageOf, installUpdate, makeMachine } from '../../rollback/subject.ts';
import { buildRelease, needsHistory, updateToPrevious } from '../testing/released-image.ts';
import { formingLimitSeconds, readKey, stageDirectory } from '../testing/stage.ts';

t.setTimeout(7_200_000);

const recipe = 'qemu-tests/scenarios/testing/released-pc.yaml';

t.test('the current version is marked good, and has the data', needsHistory, async (t) => {
  const image = await buildRelease('4475c1f', recipe);
  const first = { name: 'released-pc', recipe, architecture: 'x86_64', image, version: '0.3.0' } as const;
  const subject = await addSecondVersion(first, stageDirectory(t));

  const old = await makeMachine(subject, 'old');
  t.teardown(() => old.close());
  await old.powerOn();
  await waitForCluster([old], formingLimitSeconds);
  await putKey(old, 'story/before', 'written by 0.3.0');
  const { id } = await askInfo(old);
  await old.powerOff();
  const installed = await installUpdate(subject, {
    copyOfDisk: await updateToPrevious(t, subject, { copyOfDisk: old.diskFile }),
  });

  const machine = await makeMachine(subject, 'new', { image: imageOf(installed) });
  t.teardown(() => machine.close());
  await machine.powerOn();
  const system = await waitForSystem(machine, 'this version is good', ({ state }) => state === 'good');
  t.has(system, { slot: 'a', other: { slot: 'b', version: '0.5.0' } });
  await waitForCluster([machine], formingLimitSeconds);
  t.equal((await askInfo(machine)).id, id, 'its identity is unchanged');
  t.equal(await readKey(machine, 'story/before'), 'written by 0.3.0');
});
