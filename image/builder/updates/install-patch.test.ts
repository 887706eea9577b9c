/** Machines install the patches that `writePatch` makes. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import type { Device } from '../../../runtime/machine/updates/device.ts';
import { type InstallOutcome, installUpdate } from '../../../runtime/machine/updates/install.ts';
import {
  decodeDescription,
  decodePatchHead,
  encodePatchStart,
  type PatchDescription,
} from '../../../runtime/machine/updates/patch-format.ts';
import {
  cutPowerAtEachStep,
  entries,
  isWhole,
  leaveOlderVersion,
  startOf,
} from '../../../runtime/machine/updates/testing/slots.ts';
import {
  type FileDeviceOptions,
  makeContent,
  makeDevice,
  makeUpdate,
} from '../../../runtime/machine/updates/testing/update.ts';
import { makePatch } from './testing/make-patch.ts';

t.setTimeout(300_000);
const sample = makeDevice();
t.teardown(() => rmSync(sample.directory, { recursive: true }));
const { publicKey } = sample.device.image;
const patch = await makePatch(makeUpdate({ version: '1.0' }), makeUpdate({ version: '2.0' }), publicKey);

function stage(t: Test, options: FileDeviceOptions = {}) {
  const { device, directory, remounts } = makeDevice(options);
  t.teardown(() => rmSync(directory, { recursive: true }));
  leaveOlderVersion(device);
  const install = (bytes: Uint8Array, changed: Partial<Device> = {}): Promise<InstallOutcome> => {
    const file = path.join(directory, 'x.patch');
    writeFileSync(file, bytes);
    return installUpdate(file, { ...device, ...changed }, { retry: false, tell: () => {} });
  };
  /** Tests that a patch is refused, and that nothing was changed. */
  const refuse = async (
    name: string,
    expected: { readonly code: string; readonly message?: RegExp },
    bytes: Uint8Array = patch,
    changed: Partial<Device> = {},
  ): Promise<void> => {
    await t.rejects(install(bytes, changed), expected, name);
    t.same(remounts, [], `${name}: nothing was written to the boot partition`);
    t.ok(isWhole(device, 'b'), `${name}: the other slot is as it was`);
  };
  return { device, install, refuse };
}

t.test('installUpdate installs a patch, and the slots are equal to those of the full update', async (t) => {
  const { device, install } = stage(t);
  const onPartition = Buffer.concat([patch, Buffer.alloc(10_000)]);
  t.same(await install(onPartition), { kind: 'installed', version: '2.0' });
  const { root, verity, kernel, files } = makeContent('2.0');
  t.ok(startOf(device, 'root-b', root.length).equals(root));
  t.ok(startOf(device, 'verity-b', verity.length).equals(verity));
  t.same(entries(device), ['trivet-a.efi', 'trivet-b+3.efi']);
  const boot = (name: string): Buffer => readFileSync(path.join(device.paths.bootPartition, name));
  t.ok(boot('EFI/Linux/trivet-b+3.efi').equals(kernel));
  t.ok(boot('trivet/b/board/one.dtb').equals(files['board/one.dtb']!));
  t.ok(isWhole(device, 'a'), 'the running slot is as it was');
  t.same(await install(patch), { kind: 'installed', version: '2.0' }, 'the patch can be installed again');
});

t.test('installUpdate reads a patch from another source, such as an operator', async (t) => {
  const { device } = stage(t);
  const source = {
    read: async (offset: number, length: number) => patch.subarray(offset, offset + length),
    close: async () => {},
  };
  const outcome = await installUpdate(source, device, { retry: false, tell: () => {} });
  t.same(outcome, { kind: 'installed', version: '2.0' });
  t.ok(isWhole(device, 'b'));
});

for (const bootChain of ['systemd-boot', 'u-boot'] as const) {
  t.test(`a machine with ${bootChain} can start after every step of a patch`, (t) =>
    cutPowerAtEachStep(t, bootChain, patch),
  );
}

t.test('installUpdate refuses a patch for another version, and asks for the full update', async (t) => {
  const newer = stage(t, { version: '1.1' });
  const message =
    /machines with version 1\.0, but this machine runs version 1\.1\. Install the full update file/;
  await newer.refuse('another version', { code: 'otherBase', message });
  const { device, refuse } = stage(t);
  writeFileSync(device.paths.kernelCommandLine, `quiet roothash=${'ab'.repeat(32)}\n`);
  await refuse('another build', { code: 'otherBase', message: /runs another build of version 1\.0/ });
  const done = stage(t, { version: '2.0' });
  t.same(
    await done.install(patch),
    { kind: 'running', version: '2.0' },
    'installUpdate does nothing if the new version runs already',
  );
});

t.test('installUpdate refuses a patch if the running slot has other data', async (t) => {
  const { device, refuse } = stage(t);
  const file = path.join(device.paths.partitions, 'root-a');
  writeFileSync(file, readFileSync(file).fill('x'));
  const message =
    /data of the running version is not as expected\. Install the full update file of version 2\.0/;
  await refuse('a changed root', { code: 'otherBase', message });
  const other = stage(t);
  rmSync(path.join(other.device.paths.bootPartition, 'EFI/Linux/trivet-a.efi'));
  await other.refuse('a missing kernel image', { code: 'otherBase', message });
});

t.test('installUpdate refuses a damaged or truncated patch, wherever the damage is', async (t) => {
  const { refuse } = stage(t);
  const code = 'damaged';
  const count = 24;
  for (let region = 0; region <= count; region += 1) {
    const at = Math.min(patch.length - 1, 8 + Math.floor((region * patch.length) / count));
    const flipped = Buffer.from(patch);
    flipped[at]! ^= 1;
    await refuse(`a flipped bit at ${at}`, { code, message: /Copy it again/ }, flipped);
    await refuse(`truncated at ${at}`, { code, message: /Copy it again/ }, patch.subarray(0, at));
  }
  await refuse('another file', { code: 'notAnUpdate' }, patch.subarray(1));
});

t.test(
  'installUpdate refuses a patch whose description was forged (the description is not signed)',
  async (t) => {
    const { refuse } = stage(t);
    const head = decodePatchHead(patch);
    const start = patch.subarray(48, 48 + head.descriptionBytes + head.updateStartBytes);
    const description = decodeDescription(head, start);
    const forge = (change: (parts: PatchDescription['parts']) => PatchDescription['parts']): Buffer => {
      const forged = { ...description, parts: change(description.parts) };
      const updateStart = start.subarray(head.descriptionBytes);
      return Buffer.concat([encodePatchStart(forged, updateStart), patch.subarray(48 + start.length)]);
    };
    await refuse(
      'a root that needs the hash tree',
      { code: 'damaged' },
      forge((parts) => parts.map((part) => ({ ...part, isHashTree: true }))),
    );
    await refuse(
      'a missing part',
      { code: 'damaged' },
      forge((parts) => parts.slice(1)),
    );
    await refuse(
      'too much content',
      { code: 'damaged' },
      forge((parts) => parts.map((part) => ({ ...part, pieces: [...part.pieces, ...part.pieces] }))),
    );
  },
);

t.test('installUpdate refuses a patch for another image, or signed with another key', async (t) => {
  const { device, refuse } = stage(t);
  const { image } = device;
  await refuse('another image', { code: 'otherDevice', message: /name "edge"; this one has "shop"/ }, patch, {
    image: { ...image, name: 'shop' },
  });
  const otherKey = 'MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=';
  const pem = `-----BEGIN PUBLIC KEY-----\n${otherKey}\n-----END PUBLIC KEY-----\n`;
  await refuse('another key', { code: 'signature' }, patch, { image: { ...image, publicKey: pem } });
});
