/**
 * Updates a machine from a disk: a new version (9.0.0) is installed into slot b, starts, is marked good, and
 * is kept. `npm run test:rollback` tests the versions that fail.
 */
import path from 'node:path';
import t, { type Test } from 'tap';
import { askInfo, putKey, readStatus, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { startCluster } from '../../../image/local/qemu/lab/testing/saved-machines.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../../runtime/admin/protocol.ts';
import { copyDisk, waitForSystem } from '../../rollback/cell.ts';
import { buildSubject, imageOf, installUpdate, makeMachine } from '../../rollback/subject.ts';
import {
  aloneRecipe,
  formingLimitSeconds,
  readKey,
  stageDirectory,
  stageImage,
  stageLab,
} from '../testing/stage.ts';

t.setTimeout(7_200_000);

const directory = stageDirectory(t);
const image = await stageImage(aloneRecipe);
const subject = await buildSubject(aloneRecipe, image, directory);
const lab = stageLab(t, image, { direct: true });

let id = '';
/** A copy of the machine's disk, on which the new version is installed but has not started yet. */
let installed = '';

await t.test(
  'a machine runs its first version from slot a, and installs a newer one from a disk',
  async (t) => {
    const [machine] = (await startCluster(lab, { image, count: 1, limitSeconds: formingLimitSeconds })) as [
      Machine,
    ];
    await putKey(machine, 'story/before', 'written by the old version');
    id = (await askInfo(machine)).id;
    const system = (await machine.request('update.status')) as SystemStatus;
    t.has(system, { slot: 'a', state: 'good', other: { slot: 'b', state: 'empty' }, problem: null });
    const status = await readStatus(machine);
    t.has(status?.system, { slot: 'a', state: 'good' });
    t.ok(status?.warnings.some((warning) => warning.includes('development keys')));
    await machine.powerOff();
    installed = await installUpdate(subject, { copyOfDisk: machine.diskFile });
  },
);

/** The machine with the new version; null until the next test has created it. */
let updated: Machine | null = null;
t.teardown(() => updated?.close());

async function checkIdentity(t: Test, machine: Machine): Promise<void> {
  await waitForCluster([machine], formingLimitSeconds);
  t.equal((await askInfo(machine)).id, id, 'its identity is unchanged');
  t.equal(await readKey(machine, 'story/before'), 'written by the old version');
}

await t.test('the new version runs from slot b and is marked good', async (t) => {
  const disk = copyDisk(installed, path.join(subject.directory, 'stays.raw'));
  // The disk with the update is still attached.
  const machine = await makeMachine(subject, 'stays', {
    image: imageOf(disk),
    extraDiskFiles: [subject.updateDisk],
  });
  updated = machine;
  await machine.powerOn();
  const system = await waitForSystem(
    machine,
    'the new version is good',
    ({ version, state }) => version === '9.0.0' && state === 'good',
  );
  t.has(system, { slot: 'b', other: { slot: 'a', state: 'good' } });
  t.ok(machine.console.lines.some((line) => line.includes('Version 9.0.0 in slot b is on trial')));
  await checkIdentity(t as Test, machine);
  await machine.powerOff();
});

await t.test('the new version stays after a restart', async (t) => {
  const machine = updated as Machine;
  await machine.powerOn();
  const again = await waitForSystem(
    machine,
    'the machine has read the disk with the update',
    ({ lastUpdate }) => lastUpdate !== null,
  );
  t.has(again, { version: '9.0.0', slot: 'b', state: 'good', other: { slot: 'a', state: 'good' } });
  t.match(again.lastUpdate, { ok: true, message: /9\.0\.0 runs already/ }, 'the same update changes nothing');
  await checkIdentity(t as Test, machine);
});
