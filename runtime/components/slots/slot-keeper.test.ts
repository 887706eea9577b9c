import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { readBootState } from '../../machine/updates/boot-state.ts';
import type { Device } from '../../machine/updates/device.ts';
import { partitionFile } from '../../machine/updates/device.ts';
import { openUpdate } from '../../machine/updates/open-update.ts';
import { findOtherRoot } from '../../machine/updates/other-slot/find-root.ts';
import {
  type RepairRequest,
  serveSlots,
  slotRequestSchema,
} from '../../machine/updates/repair/serve-slots.ts';
import { markFailed } from '../../machine/updates/switch-slot.ts';
import { leaveOlderVersion } from '../../machine/updates/testing/slots.ts';
import { commandLineOf, makeContent, makeDevice, makeUpdate } from '../../machine/updates/testing/update.ts';
import { type BlockSource, SlotKeeper } from './slot-keeper.ts';
import { pickBlocks } from './source-blocks.ts';

/** Slot a runs 1.0, and slot b has 0.9. */
function openDevice(t: Test): Device {
  const { device, directory } = makeDevice();
  t.teardown(() => rmSync(directory, { recursive: true }));
  writeFileSync(device.paths.kernelCommandLine, commandLineOf('1.0'));
  leaveOlderVersion(device);
  return device;
}

function overwrite(device: Device, name: string, offset: number, text: string): void {
  const bytes = readFileSync(partitionFile(device, name));
  bytes.write(text, offset < 0 ? bytes.length + offset : offset);
  writeFileSync(partitionFile(device, name), bytes);
}

function keeperOf(device: Device, ...sources: readonly BlockSource[]): SlotKeeper {
  const ask = (request: RepairRequest) =>
    serveSlots(device, slotRequestSchema.parse(request) as RepairRequest);
  return new SlotKeeper({ ask, sources: () => sources, hasStartedDamaged: false, log: createLog(() => {}) });
}

const from =
  (peer: Device): BlockSource =>
  async ({ rootHash, damaged }) =>
    (await serveSlots(peer, { action: 'read', rootHash, blocks: [...damaged] })).blocks ?? [];
const lying: BlockSource = async ({ damaged }) =>
  damaged.map((block) => ({ ...block, base64: btoa('x'.repeat(4096)) }));
const isSame = (one: Device, other: Device, name: string): boolean =>
  readFileSync(partitionFile(one, name)).equals(readFileSync(partitionFile(other, name)));

t.test('both slots and their hash trees are repaired from peers, and wrong blocks are refused', async (t) => {
  const [device, twin, peer] = [openDevice(t), openDevice(t), openDevice(t)];
  for (const one of [device, twin]) {
    overwrite(one, 'root-a', 5_000, 'x'.repeat(1_500_000));
    overwrite(one, 'verity-a', 4_096, 'x'.repeat(5_000));
    overwrite(one, 'root-b', makeContent('0.9').root.length - 1, 'x');
  }
  const helpless = keeperOf(device, lying, from(twin), () => Promise.reject(new Error('offline')));
  t.notOk(await helpless.round('all'));
  t.match(helpless.problems, [
    { code: 'SlotDamaged', severity: 'critical' },
    { code: 'SlotDamaged', severity: 'warning' },
  ]);
  t.ok(isSame(device, twin, 'verity-a'), 'nothing was written');
  const keeper = keeperOf(device, lying, from(peer));
  t.ok(await keeper.round('all'));
  t.match(keeper.problems, [{ code: 'SlotRepaired' }, { code: 'SlotRepaired' }]);
  for (const name of ['root-a', 'verity-a', 'root-b']) t.ok(isSame(device, peer, name), name);
  await keeper.round('all');
  t.strictSame(keeper.problems, []);
});

t.test('a slot that was left is repaired from its update file, and returns at most twice', async (t) => {
  const device = openDevice(t);
  const file = `${device.paths.slot}.update`;
  writeFileSync(file, makeUpdate({ version: '0.9' }));
  const update = await openUpdate(file, [device.image.publicKey], device);
  t.teardown(() => update.close());
  const keeper = keeperOf(device, ({ damaged }) => pickBlocks(update, damaged));
  await markFailed(device, 'b');
  await keeper.round('left');
  t.equal(readBootState(device).other.state, 'failed', 'a version that has failed its trial stays away');
  for (const expected of ['trial', 'trial', 'failed']) {
    // The update's two frames meet in this block.
    overwrite(device, 'root-b', makeContent('0.9').root.length / 2, 'x');
    overwrite(device, 'verity-b', -512, `trivet-starts ${findOtherRoot(device)?.verity.rootHash} left\n`);
    await keeper.round('left');
    t.equal(readBootState(device).other.state, expected);
    if (expected === 'trial') await markFailed(device, 'b');
  }
  t.match(keeper.problems, [{ code: 'SlotDamaged', advice: /repaired 2 times/ }]);
});

t.test('the condition of the machine is noted before a repaired slot can start', async (t) => {
  const device = openDevice(t);
  await markFailed(device, 'b');
  const { rootHash } = findOtherRoot(device)!.verity;
  overwrite(device, 'verity-b', -512, `trivet-starts ${rootHash} left\n`);
  const states: string[] = [];
  const look = async (): Promise<void> => void states.push(readBootState(device).other.state);
  await serveSlots(device, { action: 'return', rootHash }, look);
  await look();
  t.strictSame(states, ['failed', 'trial']);
});
