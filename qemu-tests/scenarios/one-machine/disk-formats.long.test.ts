/**
 * Each virtual disk format boots at its own size and runs a pod. The first machine also has user data and a
 * channel for the guest agent. `TRIVET_FORMATS=vhdx,ova` chooses formats.
 */
import { execFileSync } from 'node:child_process';
import { createReadStream, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { askGuestAgent, guestAgentArguments } from '../testing/guest-agent.ts';
import { runMtools, stageImage, stageLab, waitForConsole } from '../testing/stage.ts';

const timeout = 10_800_000;
t.setTimeout(timeout);
const formats = (process.env.TRIVET_FORMATS ?? 'qcow2,vmdk,vhd,vhdx,ova,gce').split(',');
const image = await stageImage('qemu-tests/scenarios/testing/disk-formats.yaml');
const lab = stageLab(t, image, { memoryMebibytes: 768 });
await lab.addGateway(formats.length);
const at = (name: string): string => path.join(lab.directory, name);
const ask = (command: string, parameters = {}) => askGuestAgent(at('guest.sock'), command, parameters);
const textOf = (machine: Machine): string => machine.console.lines.join('\n');

for (const [index, format] of formats.entries()) {
  await t.test(`${format} runs a pod without being resized`, { timeout }, async (t) => {
    const machine = await lab.addMachine({ copyOfDisk: makeOverlay(format) });
    t.teardown(() => machine.cutPower());
    const extraArguments = [...guestAgentArguments(at('guest.sock')), '-set', 'drive.disk.discard=unmap'];
    await machine.powerOn(index === 0 ? { extraArguments, extraDiskFiles: [makeUserData()] } : {});
    await waitForConsole(machine, /check: done/, 1_800);
    const mebibytes = Number(/check: a pod runs, with (\d+) MiB/.exec(textOf(machine))?.[1]);
    t.ok(mebibytes > (['vhdx', 'ova'].includes(format) ? 18_000 : 1_000), `${mebibytes} MiB for data`);
    t.match(textOf(machine), 'check: failed: []');
    const state = index === 0 ? 'active' : 'inactive';
    t.match(textOf(machine), `check: agents: ${state} inactive inactive ${state}`);
    if (index === 0) await checkGuest(t, machine);
  });
}

async function checkGuest(t: Test, machine: Machine): Promise<void> {
  const until = (what: string, isTrue: () => Promise<boolean>) =>
    waitUntil(
      { what, limitSeconds: 180, report: () => machine.report() },
      async () => (await isTrue()) || null,
    );
  for (const line of [
    'units: active active active',
    'time: [Time] NTP= NTP=127.0.0.1',
    'sandbox: 0',
    'trim: 0',
  ])
    t.match(textOf(machine), `check: ${line}`, line);

  await t.test('the agent shows addresses, and offers no commands or files', { timeout }, async (t) => {
    t.match(JSON.stringify(await ask('guest-network-get-interfaces')), '"ip-address":"10.77.0.');
    for (const command of ['guest-exec', 'guest-file-open'])
      t.match((await ask(command, { path: '/usr/bin/busybox' }))?.error?.desc, /has been disabled/, command);
  });

  await t.test('a freeze ends on request, and also without one', { timeout }, async (t) => {
    for (const step of ['freeze', 'thaw', 'freeze'])
      t.has(await ask(`guest-fsfreeze-${step}`), { return: 1 }, step);
    await waitForConsole(machine, /so they are thawed/, 120);
    await until(
      'the agent has restarted',
      async () => (await ask('guest-fsfreeze-status'))?.return === 'thawed',
    );
    t.has(await ask('guest-fsfreeze-thaw'), { return: 0 }, 'nothing was still frozen');
  });

  await t.test('the agent shuts the machine down', { timeout }, async (t) => {
    t.equal(await ask('guest-shutdown'), null);
    await until('the machine is off', async () => !machine.isRunning);
    t.notOk(machine.hasFailed);
  });

  await t.test('the trim has freed the blocks of a deleted file', { timeout }, async (t) => {
    await machine.cutPower();
    execFileSync('qemu-img', ['convert', '-O', 'raw', machine.diskFile, at('after.raw')]);
    let [kept, left] = [0, 0];
    for await (const piece of createReadStream(at('after.raw'), { highWaterMark: 2 ** 20 })) {
      for (let offset = 0; offset < piece.length; offset += 4096) {
        const start = piece.toString('latin1', offset, offset + 15);
        if (start === 'KEPT-ON-THEDISK') kept += 1;
        if (start === 'FREED-BY-A-TRIM') left += 1;
      }
    }
    rmSync(at('after.raw'));
    t.equal(kept, 256);
    t.ok(left < 2_048, `${left} of 16,384 blocks are left`);
  });
}

/** QEMU reads the format itself. The overlay has the same size, and only takes the writes. */
function makeOverlay(format: string): string {
  let file = image.file.replace(/raw$/, format === 'gce' ? 'gce.tar.gz' : format);
  const driver = { vhd: 'vpc', ova: 'vmdk', gce: 'raw' }[format] ?? format;
  if (format === 'ova' || format === 'gce') {
    execFileSync('tar', ['-xf', file, '-C', lab.directory]);
    file = at(`disk.${driver}`);
  }
  execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', '-F', driver, '-b', file, at('overlay')]);
  return at('overlay');
}

function makeUserData(): string {
  writeFileSync(at('user-data'), '#trivet\ntime: { servers: [127.0.0.1] }\n');
  writeFileSync(at('meta-data'), 'instance-id: one\n');
  runMtools('mformat', ['-C', '-T', '2880', '-v', 'CIDATA', '-i', at('cidata'), '::']);
  runMtools('mcopy', ['-i', at('cidata'), at('user-data'), at('meta-data'), '::']);
  return at('cidata');
}
