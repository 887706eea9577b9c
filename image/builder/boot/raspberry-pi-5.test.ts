import { appendFileSync, existsSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { armSlot, disarmSlot } from '../../../runtime/machine/updates/arm-slot.ts';
import { readBootState } from '../../../runtime/machine/updates/boot-state.ts';
import { installUpdate, planSteps } from '../../../runtime/machine/updates/install.ts';
import { openUpdate } from '../../../runtime/machine/updates/open-update.ts';
import { configFile } from '../../../runtime/machine/updates/pi-firmware/trial-state.ts';
import { checkFirmwareFiles } from '../../media/verify/content-checks.ts';
import { PiBoard } from './testing/pi-board.ts';

const otherState = (board: PiBoard) => readBootState(board.device).other.state;

t.test('healthy updates stay, in both slots, and keep the settings of the owner', async (t) => {
  const board = await PiBoard.open(t);
  appendFileSync(configFile(board.device), 'usb_max_current_enable=1\n');
  const before = readFileSync(configFile(board.device), 'utf8');
  for (const version of ['2.0', '3.0']) {
    await board.install(version);
    t.equal(otherState(board), 'trial');
    t.equal(board.restart(), version);
    t.equal(await board.confirm(), true);
    t.same([board.restart(), board.cutPower()], [version, version]);
  }
  t.equal(readFileSync(configFile(board.device), 'utf8'), before);
});

for (const fault of ['panics', 'is unhealthy'])
  t.test(`a version that ${fault} is rolled back, and starts again only on request`, async (t) => {
    const board = await PiBoard.open(t);
    await board.install('2.0');
    t.equal(board.restart(), '2.0');
    if (fault !== 'panics') await t.rejects(board.confirm(false), /restarts with the previous version/);
    t.equal(board.restart(), '1.0');
    t.equal(otherState(board), 'failed');
    await board.confirm();
    t.same([board.cutPower(), board.restart()], ['1.0', '1.0'], "also at the trial's value of the counter");
    await t.rejects(board.install('2.0'), { code: 'failedBefore' });
    await board.install('2.0', true);
    t.equal(board.restart(), '2.0');
  });

t.test('a power cut before or during a trial postpones it, and the third ends it', async (t) => {
  const board = await PiBoard.open(t);
  board.restart();
  await board.install('2.0');
  for (const next of ['2.0', '2.0', '1.0']) {
    t.equal(board.cutPower(), '1.0');
    await board.confirm();
    t.equal(board.restart(), next);
  }
  t.equal(otherState(board), 'failed');
});

t.test('a staged version starts only at the restart after it is armed', async (t) => {
  const board = await PiBoard.open(t);
  const arm = () => armSlot(board.device, '2.0', async () => {});
  await installUpdate(await board.updateFile('2.0'), board.device, {
    retry: true,
    isStaged: true,
    tell: () => {},
  });
  t.same([board.restart(), board.cutPower(), otherState(board)], ['1.0', '1.0', 'staged']);
  await arm();
  await disarmSlot(board.device, '2.0');
  t.equal(board.restart(), '1.0');
  await arm();
  t.equal(board.restart(), '2.0');
  t.equal(await board.confirm(), true);
});

t.test('the board starts after a power cut in any step, even with an earlier update waiting', async (t) => {
  for (let last = 0, count = 1; last < count; last += 1) {
    const board = await PiBoard.open(t);
    await board.install('1.5');
    const { device } = board;
    const update = await openUpdate(await board.updateFile('2.0'), [device.image.publicKey], device);
    const steps = planSteps(device, update);
    count = steps.length;
    for (const step of steps.slice(0, last)) await step.run();
    const { name, run } = steps[last]!;
    await tearWrites(board, run);
    await update.close();
    t.equal(board.cutPower(), '1.0', name);
    await board.confirm();
    if (last < count - 1) t.equal(board.restart(), '1.0', `${name}: the incomplete slot never starts`);
    await board.install('2.0');
    t.equal(board.restart(), '2.0', `${name}: the update can be installed again`);
  }
});

/** Damages each file in which `work` changes more than the first sector. */
async function tearWrites({ directory }: PiBoard, work: () => Promise<void>): Promise<void> {
  const read = () => {
    const files = globSync(`${directory}/{efi,partitions}/**`).filter((file) => statSync(file).isFile());
    return new Map(files.map((file) => [file, readFileSync(file)]));
  };
  const before = read();
  await work();
  for (const [file, bytes] of read())
    if (!before.get(file)?.subarray(512).equals(bytes.subarray(512)))
      writeFileSync(file, bytes.fill(0xff, 2));
}

t.test('an update is refused before any write if the firmware could not roll it back', async (t) => {
  const board = await PiBoard.open(t);
  rmSync(board.device.paths.bootCount);
  await t.rejects(board.install('2.0'), /Update the board's EEPROM/);
  board.firmware.bootCount = 254;
  for (const count of [255, 0]) {
    board.restart();
    await t.rejects(board.install('2.0'), /Restart the machine twice/, `at ${count}`);
  }
  t.notOk(existsSync(`${board.directory}/efi/trivet/b`));
});

t.test('a failed trial is recognised when the counter wraps around', async (t) => {
  const board = await PiBoard.open(t);
  board.firmware.bootCount = 253;
  board.restart();
  await board.install('2.0');
  t.same([board.restart(), board.restart(), otherState(board)], ['2.0', '1.0', 'failed']);
});

t.test('an edited beginning of config.txt stops updates, but not the machine', async (t) => {
  const board = await PiBoard.open(t);
  writeFileSync(configFile(board.device), `# mine\n${readFileSync(configFile(board.device))}`);
  t.equal(board.restart(), '1.0');
  t.equal(await board.confirm(), false);
  t.match(board.said, [/first 512 bytes of config.txt/]);
  await t.rejects(board.install('2.0'), /first 512 bytes of config.txt/);
});

t.test('checkFirmwareFiles finds a command line that differs from the signed one', async (t) => {
  const { bootPartition } = (await PiBoard.open(t)).device.paths;
  t.equal((await checkFirmwareFiles(bootPartition)).ok, true);
  appendFileSync(`${bootPartition}/trivet/a/cmdline.txt`, ' debug');
  t.equal((await checkFirmwareFiles(bootPartition)).ok, false);
});
