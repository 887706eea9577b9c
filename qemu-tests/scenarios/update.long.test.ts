/**
 * Three machines boot from a built image, form a cluster, and are updated.
 * Emulation is slow, so each machine boots only twice, and reads the update from a disk. The new version
 * brings an application.
 * `self-update.long.test.ts` updates one machine after the other, under load.
 */
import path from 'node:path';
import t from 'tap';
import { askInfo, putKey, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { makeUpdateDisk } from '../../image/local/qemu/lab/testing/update-disk.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { BootImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import { findPages } from '../demo/page.ts';
import { untilRestartOrRefusal } from '../rollback/subject.ts';
import { buildRecipe, readBuildReport } from '../trivet-command.ts';
import {
  formingLimitSeconds,
  readKey,
  stageDirectory,
  stageImage,
  stageLab,
  waitForConsole,
} from './testing/stage.ts';

t.setTimeout(2_400_000);

const recipe = 'qemu-tests/scenarios/testing/small.yaml';
const image = await stageImage(recipe);
const updateDisk = await buildUpdateDisk(stageDirectory(t));
// The first boot skips the firmware. The second one needs it, because the boot loader chooses the slot.
const lab = stageLab(t, withoutApiAtDirectBoot(image), { direct: true });
const gateway = await lab.addGateway(3);
const add = (): Promise<Machine> => lab.addMachine({ endsAtRestart: true, hasHotPlugSlot: true });
const machines = [await add(), await add(), await add()] as const;
let ids: readonly string[] = [];

/** The start of Kubernetes would delay the installation by minutes. So only the new version runs it. */
function withoutApiAtDirectBoot({ direct, ...image }: BootImage): BootImage {
  const option = `systemd.set_credential_binary=trivet.config:${btoa('api: { enabled: false }')}`;
  return { ...image, direct: direct && { ...direct, commandLine: `${direct.commandLine} ${option}` } };
}

async function buildUpdateDisk(directory: string): Promise<string> {
  const outputDirectory = path.join(directory, 'out');
  await buildRecipe('qemu-tests/scenarios/testing/small-2.yaml', { outputDirectory, quiet: true });
  const disk = path.join(directory, 'update.raw');
  await makeUpdateDisk(path.join(outputDirectory, readBuildReport(outputDirectory).files.update), disk);
  return disk;
}

function readIds(): Promise<readonly string[]> {
  return Promise.all(machines.map(async (machine) => (await askInfo(machine)).id));
}

function waitForGoodSystem(machine: Machine): Promise<SystemStatus> {
  const what = `the version of ${machine.name} is marked good`;
  return waitUntil({ what, limitSeconds: formingLimitSeconds, pauseMilliseconds: 2_000 }, async () => {
    const system = (await machine.request('update.status')) as SystemStatus;
    return system.state === 'good' ? system : null;
  });
}

function write(machine: Machine, key: string, value: string): Promise<number> {
  const what = `${machine.name} writes ${key}`;
  return waitUntil({ what, limitSeconds: formingLimitSeconds }, () => putKey(machine, key, value));
}

await t.test('three machines boot from one image and form a cluster', async (t) => {
  await Promise.all(machines.map((machine) => machine.powerOn()));
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  ids = await readIds();
  t.equal(new Set(ids).size, 3);
  await write(machines[0], 'before', 'written by version 1');
  for (const machine of machines)
    t.has(await waitForGoodSystem(machine), { version: '1', slot: 'a', other: { state: 'empty' } });
});

await t.test('they install an update from a disk that is plugged in', { skip: !t.passing() }, async (t) => {
  for (const machine of machines) await machine.plugDisk(updateDisk);
  await t.resolves(Promise.all(machines.map(untilRestartOrRefusal)));
});

await t.test('the new version passes its trial, and keeps the data', { skip: !t.passing() }, async (t) => {
  await Promise.all(machines.map((machine) => machine.powerOn({ direct: false })));
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  t.strictSame(await readIds(), ids);
  await write(machines[1], 'after', 'written by version 2');
  for (const machine of machines) {
    t.equal(await readKey(machine, 'before'), 'written by version 1');
    t.equal(await readKey(machine, 'after'), 'written by version 2');
    t.has(await waitForGoodSystem(machine), { version: '2', slot: 'b', other: { state: 'good' } });
    t.ok(machine.console.lines.some((line) => line.includes('Version 2 in slot b is on trial')));
    await t.resolves(waitForConsole(machine, /the Kubernetes API listens/, formingLimitSeconds));
  }
});

await t.test('its container serves a page on every machine', { skip: !t.passing() }, async (t) => {
  for (const { name, port } of await findPages(gateway, machines)) {
    const limit = {
      what: `${name} serves the page`,
      limitSeconds: formingLimitSeconds,
      pauseMilliseconds: 2_000,
    };
    const visit = async () =>
      (await fetch(`http://127.0.0.1:${port}/`, { signal: AbortSignal.timeout(10_000) })).text();
    t.equal(await waitUntil(limit, visit), 'version 2');
  }
});
