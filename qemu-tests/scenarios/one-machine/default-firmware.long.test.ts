/** One disk works with the settings that firmware has from the factory: a BIOS, or Microsoft's keys. */
import path from 'node:path';
import t from 'tap';
import { boardOf } from '../../../image/local/qemu/machine/board.ts';
import { provideFirmware } from '../../../image/local/qemu/machine/firmware.ts';
import { runCell, waitForSystem, withMachine } from '../../rollback/cell.ts';
import { buildSubject, imageOf, installUpdate, secondVersion } from '../../rollback/subject.ts';
import { trivet } from '../../trivet-command.ts';
import { enrolWithShim } from '../testing/enrol-with-shim.ts';
import { stageDirectory, stageImage } from '../testing/stage.ts';

const timeout = 7_200_000;
t.setTimeout(timeout);

const recipe = path.join(import.meta.dirname, '../testing/default-firmware.yaml');
const subject = await buildSubject(recipe, await stageImage(recipe), stageDirectory(t));
const machine = { hasBios: true };
const installed = await installUpdate(subject, machine);

await t.test('trivet verify accepts GRUB and shim', { timeout }, async (t) => {
  await t.resolves(trivet(['verify', subject.first.image.file]));
});

await t.test('with SeaBIOS, the old version returns after three panics', { timeout }, async (t) => {
  t.equal((await runCell(subject, 'panic', installed, { machine })).starts, 4);
});

await t.test('with SeaBIOS, a good version stays', { timeout }, async (t) => {
  t.equal((await runCell(subject, 'good', installed, { machine })).starts, 2);
});

await t.test('with Microsoft’s keys, the same disk starts after one enrolment', { timeout }, async (t) => {
  const variablesFile = (await provideFirmware(boardOf('x86_64'))).microsoftVariables!;
  const options = {
    image: imageOf(installed),
    secureBoot: { variablesFile },
    firmwareVariablesFile: variablesFile,
  };
  await withMachine(subject, 'shim', options, async (one) => {
    await enrolWithShim(one);
    const system = await waitForSystem(one, 'the trial has ended', ({ state }) => state === 'good');
    t.has(system, { slot: 'b', version: secondVersion });
    t.match(one.console.lines.join('\n'), /Kernel is locked down from EFI Secure Boot/);
  });
});
