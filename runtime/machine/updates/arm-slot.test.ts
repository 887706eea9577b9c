import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { armSlot, disarmSlot } from './arm-slot.ts';
import { entriesDirectory, readBootState } from './boot-state.ts';
import { confirmUpdate } from './confirm.ts';
import type { Contacts } from './contacts.ts';
import { formatsLine } from './data-formats.ts';
import type { Device, ImageFacts } from './device.ts';
import { installUpdate, planSteps } from './install.ts';
import { noteBefore, replaceSlotNote } from './notes.ts';
import { openUpdate } from './open-update.ts';
import { quotaSupportLine } from './quota-support.ts';
import { markFailed } from './switch-slot.ts';
import { entries, leaveOlderVersion } from './testing/slots.ts';
import { makeDevice, makeKernelImage, makeUpdate } from './testing/update.ts';

const update = makeUpdate({ version: '2.0' });
const agent = { uptimeSeconds: 60, state: 'member', seesLeader: true, votersOnline: 1, voters: 1 } as const;

function openDevice(t: Test, bootChain: ImageFacts['bootChain'], formats = formatsLine) {
  const { device, directory } = makeDevice({ bootChain });
  t.teardown(() => rmSync(directory, { recursive: true }));
  const kernel = (name: string) => path.join(entriesDirectory(device), `trivet-${name}.efi`);
  writeFileSync(kernel('a'), makeKernelImage('1.0', '', `${quotaSupportLine}\n${formats}`));
  const file = path.join(directory, 'x.update');
  writeFileSync(file, update);
  return {
    device,
    file,
    kernel,
    install: (isStaged: boolean) => installUpdate(file, device, { retry: false, isStaged, tell: () => {} }),
    arm: (version = '2.0') => armSlot(device, version, async () => {}),
    other: () => readBootState(device).other,
  };
}

/** Runs the trial of version 2.0, on a machine that reached its source before. */
function confirm(old: Device, contactsAt: (seconds: number) => Contacts): Promise<boolean> {
  let seconds = 0;
  noteBefore(old.paths, { wasMember: true, networkDevices: 1, contacts: ['source'] });
  return confirmUpdate(
    { ...old, slot: 'b', image: { ...old.image, version: '2.0' } },
    {
      look: async () => ({ agent, networkDevices: 1 }),
      probeContacts: async () => contactsAt(seconds),
      checkContainers: async () => ({ kind: 'off' }),
      selfContained: [],
      now: () => seconds,
      pause: async (more) => {
        seconds += more;
      },
      tell: () => {},
    },
  );
}

for (const chain of ['systemd-boot', 'u-boot'] as const) {
  t.test(`with ${chain}, a staged version has tries only while it is armed`, async (t) => {
    const { device, file, install, arm, other } = openDevice(t, chain);
    await install(false);
    const opened = await openUpdate(file, [device.image.publicKey], device);
    const states = new Set<string>();
    for (const step of planSteps(device, opened, { isStaged: true })) {
      await step.run();
      states.add(other().state);
    }
    await opened.close();
    t.strictSame([...states], ['empty', 'staged'], 'no step leaves the tries of an earlier installation');
    await t.rejects(arm('3.0'), /does not wait/);
    await arm();
    t.equal(other().state, 'trial');
    await disarmSlot(device, '2.0');
    t.equal(other().state, 'staged');
    await arm();
    await markFailed(device, 'b');
    t.strictSame(other(), { slot: 'b', state: 'failed', version: '2.0' }, 'used-up tries record no failure');
    await t.rejects(arm(), /does not wait/);
  });

  t.test(`with ${chain}, an operator takes a staged version over`, async (t) => {
    const { device, install, other } = openDevice(t, chain);
    await install(true);
    await install(false);
    await disarmSlot(device, '2.0');
    t.strictSame(other(), { slot: 'b', state: 'trial', version: '2.0' });
  });

  t.test(`with ${chain}, a version that loses a contact falls back after one try`, async (t) => {
    const { device, install, other } = openDevice(t, chain);
    await install(false);
    await t.rejects(
      confirm(device, () => ({ peer: true, source: false })),
      /cannot reach the update source/,
    );
    t.has(other(), { state: 'failed', failure: { kind: 'noContact', lost: ['source'] } });
  });
}

for (const [title, contactsAt, formats] of [
  ['its contact comes late', (seconds: number) => ({ source: seconds > 50 }), formatsLine],
  ['it names no source any more', () => ({}), formatsLine],
  ['the old version cannot open the data', () => ({ source: false }), 'TRIVET_READS="state-1"'],
] as const)
  t.test(`a version stays if ${title}`, async (t) => {
    const { device, install } = openDevice(t, 'systemd-boot', formats);
    await install(false);
    t.equal(await confirm(device, contactsAt), true);
  });

t.test('a power cut while a slot is armed leaves no second kernel image after the trial', async (t) => {
  const { device, install, kernel, other } = openDevice(t, 'systemd-boot');
  await install(true);
  copyFileSync(kernel('b+0'), kernel('b+3'));
  t.has(other(), { state: 'trial', isOfRollout: true });
  await confirm(device, () => ({ source: true }));
  t.strictSame(entries(device), ['trivet-a.efi', 'trivet-b.efi']);
});

t.test('armSlot refuses an older version, whatever the note says', async (t) => {
  const { device, arm } = openDevice(t, 'systemd-boot');
  leaveOlderVersion(device);
  await markFailed(device, 'b');
  replaceSlotNote(device.paths, { kind: 'staged', version: '0.9' });
  await t.rejects(arm('0.9'), /does not wait/);
});
