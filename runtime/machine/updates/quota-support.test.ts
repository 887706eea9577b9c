import { appendFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { entriesDirectory } from './boot-state.ts';
import { installUpdate } from './install.ts';
import { quotaSupportLine, retireOldSlot } from './quota-support.ts';
import { entries, leaveOlderVersion } from './testing/slots.ts';
import { makeContent, makeDevice, makeUpdate } from './testing/update.ts';

function stage(t: Test) {
  const { device, directory } = makeDevice();
  t.teardown(() => rmSync(directory, { recursive: true }));
  leaveOlderVersion(device);
  return { device, file: `${directory}/x.update`, kernels: entriesDirectory(device) };
}

t.test('a machine with quotas installs only a system that can mount them', async (t) => {
  const { device, file } = stage(t);
  const content = makeContent('2.0');
  const install = () => {
    writeFileSync(file, makeUpdate({ version: '2.0', content }));
    return installUpdate(file, device, { retry: false, tell: () => {} });
  };
  writeFileSync(device.paths.hasQuotas, '');
  await t.rejects(install(), /built by Trivet 0.2 or earlier/);
  t.same(entries(device), ['trivet-a.efi', 'trivet-b.efi']);
  // The line spans two frames of the update.
  content.kernel.write(quotaSupportLine, content.kernel.length / 2 - 5);
  t.equal((await install()).kind, 'installed');
});

t.test('retireOldSlot removes only an old system, and only after the trial', async (t) => {
  const [old, current, onTrial] = [stage(t), stage(t), stage(t)];
  appendFileSync(`${current.kernels}/trivet-b.efi`, quotaSupportLine);
  renameSync(`${onTrial.kernels}/trivet-a.efi`, `${onTrial.kernels}/trivet-a+2-1.efi`);
  for (const { device } of [old, current, onTrial]) await retireOldSlot(device);
  t.same(entries(old.device), ['trivet-a.efi']);
  for (const { device } of [current, onTrial]) t.ok(entries(device).includes('trivet-b.efi'));
});
