/** Runs the initrd's guard in this machine's shell, on the files of a simulated device. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { readBootState } from '../../../runtime/machine/updates/boot-state.ts';
import { formatsLine } from '../../../runtime/machine/updates/data-formats.ts';
import type { ImageFacts } from '../../../runtime/machine/updates/device.ts';
import { partitionFile } from '../../../runtime/machine/updates/device.ts';
import { verityIn } from '../../../runtime/machine/updates/other-slot/find-root.ts';
import { encodeSelection } from '../../../runtime/machine/updates/pi-firmware/slot-selection.ts';
import { configFile } from '../../../runtime/machine/updates/pi-firmware/trial-state.ts';
import { quotaSupportLine } from '../../../runtime/machine/updates/quota-support.ts';
import { clearStarts, readStarts } from '../../../runtime/machine/updates/repair/start-record.ts';
import { markFailed } from '../../../runtime/machine/updates/switch-slot.ts';
import {
  commandLineOf,
  makeDevice,
  makeKernelImage,
} from '../../../runtime/machine/updates/testing/update.ts';
import { leaveFiles } from '../boot/initrd.ts';

/** Slot a runs 1.0, and slot b has 0.9. */
function openMachine(t: Test, bootChain: ImageFacts['bootChain'], lines = [quotaSupportLine, formatsLine]) {
  const { device, directory: top } = makeDevice({ bootChain });
  t.teardown(() => rmSync(top, { recursive: true }));
  const write = (file: string, content: string | Uint8Array): void => {
    mkdirSync(path.dirname(path.join(top, file)), { recursive: true });
    writeFileSync(path.join(top, file), content);
  };
  const verity = verityIn(device, 'a', commandLineOf('1.0'));
  for (const [file, bytes] of Object.entries({ ...leaveFiles(), 'run/x': '', 'dev/sda': '' }))
    write(file, bytes);
  for (const [index, name] of ['root-a', 'verity-a', 'root-b', 'verity-b'].entries()) {
    write(`sys/block/sda/sda${index}/uevent`, `PARTNAME=${name}\n`);
    write(`sys/block/sda/sda${index}/size`, `${statSync(verity.hashes).size / 512}\n`);
    symlinkSync(partitionFile(device, name), path.join(top, `dev/sda${index}`));
  }
  write('efi/EFI/Linux/trivet-b.efi', makeKernelImage('0.9', '', lines.join('\n')));
  if (bootChain === 'pi-firmware') {
    write('efi/trivet/b/kernel.img', '');
    writeFileSync(configFile(device), `${encodeSelection({ good: 'a', trial: null })}dtparam=spi=on\n`);
  }
  const run = (script: string): string => {
    const env = { PATH: process.env.PATH, top, roothash: verity.rootHash, blocks: String(verity.blocks) };
    const all = `. ./boot-disk; . ./damaged-slot; say() { :; }; ${script}`;
    return execFileSync('sh', ['-c', all], {
      env,
      cwd: path.join(import.meta.dirname, 'initrd'),
      encoding: 'utf8',
    }).trim();
  };
  /** Returns what happens at each of the starts. */
  const start = (times: number, isIntact: boolean): string =>
    Array.from({ length: times }, () =>
      run(`is_slot_intact() { printf check,; ${isIntact}; }; leave_slot() { choose_other_slot; }; reboot() { echo leave; exit; }
        DISK=sda SLOT=a HASHES=$top/dev/sda1; guard_slot; [ "$ON_DAMAGE" ] && echo strict || echo lenient`),
    ).join(' ');
  return { device, top, verity, run, start };
}

t.test('power cuts alone never leave a slot, and a check by the agent begins the count anew', async (t) => {
  const { start, verity, run } = openMachine(t, 'systemd-boot');
  t.equal(run('find_damaged_slot || echo unknown'), 'unknown');
  t.equal(start(7, true), 'strict strict strict check,strict strict strict strict');
  t.equal(run('find_damaged_slot && echo $DISK $SLOT'), 'sda a', 'the record stands in for a damaged UUID');
  clearStarts(verity);
  t.equal(start(1, true), 'strict');
});

for (const chain of ['systemd-boot', 'u-boot', 'pi-firmware'] as const) {
  t.test(`with ${chain}, a damaged slot is left for a good one`, async (t) => {
    const { device, start, verity } = openMachine(t, chain);
    t.equal(start(4, false), 'strict strict strict check,leave');
    t.has(readBootState({ ...device, slot: 'b' }), {
      running: { state: 'good' },
      other: { state: 'failed' },
    });
    t.equal(readStarts(verity), 'left');
    t.equal(start(1, false), 'check,lenient', 'it is not left twice');
  });

  t.test(`with ${chain}, a damaged slot is not left for a failed one`, async (t) => {
    const { device, start } = openMachine(t, chain);
    await markFailed(device, 'b');
    t.match(start(5, false), /check,lenient check,lenient$/);
  });
}

t.test('a damaged slot is left only for a version that can open the data', async (t) => {
  const outcome = (lines: string[]) => openMachine(t, 'systemd-boot', lines).start(4, false).split(',')[1];
  t.equal(outcome([quotaSupportLine, formatsLine]), 'leave');
  t.equal(outcome([quotaSupportLine]), 'lenient', 'it lists no formats');
  t.equal(outcome([quotaSupportLine, formatsLine.replace('state-2', 'state-22')]), 'lenient');
});
