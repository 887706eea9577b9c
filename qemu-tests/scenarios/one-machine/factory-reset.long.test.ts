/**
 * Tests a factory reset by a person at the machine: with the boot menu, or with a file on the boot partition.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { askInfo } from '../../../image/local/qemu/lab/observe.ts';
import { startCluster } from '../../../image/local/qemu/lab/testing/saved-machines.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(4_800_000);
const image = await stageImage(aloneRecipe);
const lab = stageLab(t, image, { direct: false });
const menuEntry = /Factory reset \(slot a\)/;
const resetMessage = /trivet initrd: factory reset: the data partition is created again/;
const fileMessage = /factory reset, because the boot partition has the file factory-reset/;

function countOf(machine: Machine, pattern: RegExp): number {
  return machine.console.lines.filter((line) => pattern.test(line)).length;
}

/** Waits until the machine's agent answers with another node ID than `old`. */
function untilNewId(machine: Machine, old: string): Promise<string> {
  return waitUntil(
    {
      what: 'the machine has a new identity',
      // A reset by a file needs two starts.
      limitSeconds: 2 * formingLimitSeconds,
      report: () => machine.report(),
    },
    async () => {
      const { id } = await askInfo(machine);
      return id === old ? null : id;
    },
  );
}

function runMtools(program: string, words: readonly string[]): string {
  const environment = { ...process.env, MTOOLS_SKIP_CHECK: '1' };
  return execFileSync(program, words, { env: environment, encoding: 'utf8' });
}

const settings = runMtools('mtype', ['-i', `${image.file}@@1M`, '::loader/loader.conf']);
/** A disk whose machine has been a cluster of one node, and the ID of this node. */
const used = path.join(lab.directory, 'used.raw');
let usedId = '';

/**
 * Adds a machine with a copy of the used disk and with one more file on its boot partition.
 * @param target the path of that file on the boot partition
 */
function addMachineWith(target: string, content: string): Promise<Machine> {
  const name = path.basename(target);
  const disk = path.join(lab.directory, `${name}.raw`);
  copyFileSync(used, disk);
  const file = path.join(lab.directory, name);
  writeFileSync(file, content);
  runMtools('mcopy', ['-o', '-i', `${disk}@@1M`, file, `::${target}`]);
  return lab.addMachine({ image: openImage(disk) });
}

await t.test('a machine becomes a cluster of one node', async (t) => {
  const forming = stageLab(t, image, { direct: true });
  const [machine] = await startCluster(forming, { image, count: 1, limitSeconds: formingLimitSeconds });
  usedId = (await askInfo(machine as Machine)).id;
  await machine?.powerOff();
  execFileSync('qemu-img', ['convert', '-O', 'raw', machine?.diskFile ?? '', used]);
});

await t.test('the boot menu has an entry for a factory reset', async (t) => {
  t.match(settings, /^timeout 0$/m, 'the menu is not shown by default');
  // Without a timeout, a key must be pressed in a very short moment, which is too short for an overloaded
  // host.
  const machine = await addMachineWith('loader/loader.conf', settings.replace('timeout 0', 'timeout 10'));
  await machine.powerOn();
  await waitUntil(
    { what: 'the menu is shown', limitSeconds: 300, pauseMilliseconds: 50, report: () => machine.report() },
    async () => (menuEntry.test(machine.console.unfinishedLine) ? true : null),
  );
  await machine.pressKey('down');
  await machine.pressKey('ret');
  await untilNewId(machine, usedId);
  t.equal(countOf(machine, resetMessage), 1);
  await machine.cutPower();
});

await t.test('a file on the boot partition causes one factory reset', async (t) => {
  const machine = await addMachineWith('factory-reset', '');
  await machine.powerOn();
  const id = await untilNewId(machine, usedId);
  t.equal(countOf(machine, resetMessage), 1);
  t.equal(countOf(machine, fileMessage), 1);
  await machine.powerOff();
  await machine.powerOn();
  await waitUntil(
    { what: 'the agent answers', limitSeconds: formingLimitSeconds, report: () => machine.report() },
    async () => t.equal((await askInfo(machine)).id, id, 'the next start keeps the identity'),
  );
  t.equal(countOf(machine, resetMessage), 1);
});
