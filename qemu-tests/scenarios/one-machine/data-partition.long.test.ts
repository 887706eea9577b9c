/** Tests the data partition after a factory reset, after damage, and on a larger disk. */
import t from 'tap';
import { askInfo, getKey, putKey, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import {
  findPartition,
  growDisk,
  offsetOf,
  readDisk,
  wipeDisk,
} from '../../../image/local/qemu/lab/testing/disk-surgery.ts';
import { startCluster } from '../../../image/local/qemu/lab/testing/saved-machines.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { ResetAnswer } from '../../../runtime/admin/protocol.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { aloneRecipe, formingLimitSeconds, readKey, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(3_600_000);
const image = await stageImage(aloneRecipe);
const lab = stageLab(t, image, { direct: true });
const [machine] = (await startCluster(lab, { image, count: 1, limitSeconds: formingLimitSeconds })) as [
  Machine,
];

async function start(): Promise<void> {
  await machine.powerOn();
  await waitForCluster([machine], formingLimitSeconds);
}

/** @param since the number of earlier lines to ignore. */
function hasPrinted(pattern: RegExp, since = 0): boolean {
  return machine.console.lines.slice(since).some((line) => pattern.test(line));
}

/**
 * The sizes of the partition and of its file system in bytes. ext4's super block begins 1024 bytes after the
 * partition's start.
 */
function sizes(): { readonly partition: number; readonly fileSystem: number } {
  const data = findPartition(machine.diskFile, 'data');
  const superBlock = readDisk(machine.diskFile, offsetOf(data), 4096).subarray(1024);
  return {
    partition: data.sectors * sectorSize,
    fileSystem: superBlock.readUInt32LE(4) * 2 ** (10 + superBlock.readUInt32LE(24)),
  };
}

let firstId = '';

await t.test('a factory reset needs a confirmation, and then gives the machine a new identity', async (t) => {
  const { id, name } = await askInfo(machine);
  await putKey(machine, 'story/data', 'kept');
  const asked = (await machine.request('system.reset')) as ResetAnswer;
  t.match(asked, { done: false, plan: { name, quorum: /only voter/ } });
  await t.rejects(machine.request('system.reset', { confirm: 'another' }), /is not the name of this machine/);
  t.equal(await readKey(machine, 'story/data'), 'kept');
  const linesBefore = machine.console.lines.length;
  t.match(await machine.request('system.reset', { confirm: name }), { done: true });
  await waitUntil(
    {
      what: 'the machine has a new identity',
      limitSeconds: formingLimitSeconds,
      report: () => machine.report(),
    },
    async () => ((await askInfo(machine)).id === id ? null : true),
  );
  await waitForCluster([machine], formingLimitSeconds);
  t.not((await askInfo(machine)).name, name);
  t.equal(await getKey(machine, 'story/data'), null);
  t.notOk(
    hasPrinted(/trivet data check/, linesBefore),
    'nothing is reported about a file system without errors',
  );
});

await t.test('the machine repairs a file system without a super block, and uses a larger disk', async (t) => {
  await putKey(machine, 'story/data', 'kept');
  const { id, name } = await askInfo(machine);
  firstId = id;
  await machine.powerOff();
  const before = sizes();
  wipeDisk(machine.diskFile, offsetOf(findPartition(machine.diskFile, 'data')), 64 * 1024);
  growDisk(machine.diskFile, 3 * 1024 ** 3);
  await start();
  t.ok(hasPrinted(/trivet data check: the data partition's file system was repaired/));
  t.same(
    await askInfo(machine).then((info) => [info.id, info.name]),
    [id, name],
    'the identity of the machine is unchanged',
  );
  t.equal(await readKey(machine, 'story/data'), 'kept');
  await machine.powerOff();
  const after = sizes();
  t.ok(
    after.partition >= before.partition + 1000 * 1024 ** 2,
    `the partition has grown to ${after.partition} bytes`,
  );
  t.ok(
    after.partition - after.fileSystem < 1024 ** 2,
    `the file system fills the partition: it has ${after.fileSystem} bytes`,
  );
});

await t.test('the machine makes a new file system if nothing is left on the data partition', async (t) => {
  // Wipe the super block, its first copy, and everything between them.
  wipeDisk(machine.diskFile, offsetOf(findPartition(machine.diskFile, 'data')), 256 * 1024 ** 2);
  await start();
  t.ok(hasPrinted(/trivet data check: nothing is left on the data partition: making a new file system/));
  t.not((await askInfo(machine)).id, firstId);
  t.equal(await getKey(machine, 'story/data'), null);
});
