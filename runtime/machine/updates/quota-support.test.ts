import { appendFileSync, renameSync, rmSync } from 'node:fs';
import t, { type Test } from 'tap';
import { entriesDirectory } from './boot-state.ts';
import { quotaSupportLine, retireOldSlot } from './quota-support.ts';
import { entries, leaveOlderVersion } from './testing/slots.ts';
import { makeDevice } from './testing/update.ts';

function stage(t: Test) {
  const { device, directory } = makeDevice();
  t.teardown(() => rmSync(directory, { recursive: true }));
  leaveOlderVersion(device);
  return { device, kernels: entriesDirectory(device) };
}

t.test('retireOldSlot removes only an old system, and only after the trial', async (t) => {
  const [old, current, onTrial] = [stage(t), stage(t), stage(t)];
  appendFileSync(`${current.kernels}/trivet-b.efi`, quotaSupportLine);
  renameSync(`${onTrial.kernels}/trivet-a.efi`, `${onTrial.kernels}/trivet-a+2-1.efi`);
  for (const { device } of [old, current, onTrial]) await retireOldSlot(device);
  t.same(entries(old.device), ['trivet-a.efi']);
  for (const { device } of [current, onTrial]) t.ok(entries(device).includes('trivet-b.efi'));
});
