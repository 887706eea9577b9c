import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { kubernetesFeature } from '../../cluster/kubernetes-version/version-record.ts';
import { knownFeatures } from '../../cluster/members/features.ts';
import { stateFormat } from '../../datastore/state-machine/tables.ts';
import { markGood, writeEnvironment } from './boot-partition.ts';
import { entriesDirectory, readBootState } from './boot-state.ts';
import { explainUnreadableData, featureFormats, formatsLine } from './data-formats.ts';
import { type Device, type ImageFacts, partitionFile } from './device.ts';
import { installUpdate } from './install.ts';
import { encodeSelection } from './pi-firmware/slot-selection.ts';
import { configFile } from './pi-firmware/trial-state.ts';
import { quotaSupportLine } from './quota-support.ts';
import { returnToPrevious } from './return-to-previous.ts';
import { entries, leaveOlderVersion, spoil } from './testing/slots.ts';
import { makeDevice, makeKernelImage, makeUpdate } from './testing/update.ts';

/** Slot a runs 1.0, and slot b has 0.9. */
function openDevice(t: Test, bootChain: ImageFacts['bootChain'] = 'systemd-boot') {
  const { device, directory } = makeDevice({ bootChain });
  t.teardown(() => rmSync(directory, { recursive: true }));
  leaveOlderVersion(device);
  writeFileSync(configFile(device), encodeSelection({ good: 'a', trial: null }));
  const kernel = (name: string) => path.join(entriesDirectory(device), `trivet-${name}.efi`);
  const setOther = (version: string, lines = [quotaSupportLine, formatsLine]) =>
    writeFileSync(kernel('b'), makeKernelImage(version, '', lines.join('\n')));
  setOther('0.9');
  const go = (step: 'verify' | 'switch', from = '1.0') =>
    returnToPrevious(device, { step, from, features: [] });
  return { device, directory, kernel, setOther, go };
}

for (const chain of ['systemd-boot', 'u-boot', 'pi-firmware'] as const)
  t.test(`with ${chain}, the previous version finds the left slot failed`, async (t) => {
    const { device, directory, go } = openDevice(t, chain);
    await go('verify');
    t.equal(readBootState(device).running.state, 'good');
    await go('switch');
    const previous: Device = { ...device, slot: 'b', image: { ...device.image, version: '0.9' } };
    t.has(readBootState(previous), {
      running: { state: 'good' },
      other: { version: '1.0', state: 'failed' },
    });
    const file = path.join(directory, 'x.update');
    writeFileSync(file, makeUpdate({ version: '1.0' }));
    await t.rejects(installUpdate(file, previous, { retry: false, tell: () => {} }), {
      code: 'failedBefore',
    });
    await t.rejects(
      returnToPrevious(previous, { step: 'switch', from: '0.9', features: [] }),
      /no good version/,
    );
    await markGood(device, 'a');
    await t.rejects(go('switch'), /tried that before/, 'a slot that did not start is not tried again');
  });

t.test('a switch that a power cut has interrupted changes nothing, and can be repeated', async (t) => {
  const [half, whole, pi] = [openDevice(t), openDevice(t), openDevice(t, 'u-boot')];
  writeFileSync(half.kernel('a+0-3'), Buffer.alloc(700));
  copyFileSync(whole.kernel('a'), whole.kernel('a+0-3'));
  writeEnvironment(pi.device, 'tries', { tried: 'x', count: '3' });
  for (const { device, go } of [half, whole, pi]) {
    t.has(readBootState(device), { running: { state: 'good' }, other: { state: 'good' } });
    await go('switch');
    t.equal(readBootState({ ...device, slot: 'b' }).other.state, 'failed');
  }
});

t.test('returnToPrevious refuses a slot that is damaged, newer or missing, and a late request', async (t) => {
  const { device, kernel, setOther, go } = openDevice(t);
  await t.rejects(go('switch', '1.1'), /it runs version 1.0/);
  spoil(device, 'write the root');
  await t.rejects(go('verify'), /damaged/);
  leaveOlderVersion(device);
  setOther('0.9');
  const tree = partitionFile(device, 'verity-b');
  writeFileSync(tree, readFileSync(tree).fill(1, 5_000, 5_001));
  await t.rejects(go('verify'), /damaged/);
  setOther('1.1');
  await t.rejects(go('switch'), /no older version/);
  rmSync(kernel('b'));
  await t.rejects(go('switch'), /no good version/);
  t.strictSame(entries(device), ['trivet-a.efi']);
});

t.test('explainUnreadableData compares the other slot with the formats in use', async (t) => {
  const { device, setOther, go } = openDevice(t);
  t.equal(explainUnreadableData(device), null);
  t.match(explainUnreadableData(device, ['kubernetes-1.40']), /uses kubernetes-1.40$/);
  setOther('0.9', []);
  await t.rejects(go('switch'), /cannot open data that uses state-2/);
});

t.test('data-formats.ts lists every feature, and the format of the datastore', async (t) => {
  t.strictSame(featureFormats.toSorted(), [...knownFeatures, 'kubernetes-1.32', kubernetesFeature].sort());
  t.match(formatsLine, new RegExp(`\\bstate-${stateFormat}\\b`));
});

t.test('a version that waits for its first start can be discarded, but no other one', async (t) => {
  for (const chain of ['systemd-boot', 'u-boot'] as const) {
    const { device, directory } = openDevice(t, chain);
    const discard = async (from: string) => {
      await returnToPrevious(device, { step: 'discard', from, features: [] });
      return readBootState(device);
    };
    t.equal((await discard('0.9')).other.state, 'good');
    const file = path.join(directory, 'x.update');
    writeFileSync(file, makeUpdate({ version: '2.0' }));
    await installUpdate(file, device, { retry: false, tell: () => {} });
    t.equal((await discard('1.9')).other.state, 'trial');
    t.has(await discard('2.0'), { running: { state: 'good' }, other: { state: 'failed' } });
  }
});
