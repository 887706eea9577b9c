import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { encodeEnvironment } from './boot-environment.ts';
import { readBootState } from './boot-state.ts';
import type { Device } from './device.ts';
import { installUpdate } from './install.ts';
import { isStartable } from './kernel-image.ts';
import {
  bootChoice,
  cutPowerAtEachStep,
  entries,
  environment,
  isWhole,
  leaveOlderVersion,
  spoil,
  startOf,
} from './testing/slots.ts';
import { type FileDeviceOptions, makeContent, makeDevice, makeUpdate, sha256 } from './testing/update.ts';

const quiet = { retry: false, tell: () => {} };

function stage(t: Test, options: FileDeviceOptions = {}) {
  const { device, directory, remounts } = makeDevice(options);
  t.teardown(() => rmSync(directory, { recursive: true }));
  const put = (bytes: Uint8Array): string => {
    const file = path.join(directory, 'x.update');
    writeFileSync(file, bytes);
    return file;
  };
  return { device, directory, remounts, put };
}

t.test('installUpdate fills the other slot and leaves it on trial', async (t) => {
  const { device, remounts, put } = stage(t);
  const outcome = await installUpdate(put(makeUpdate({ version: '2.0' })), device, quiet);
  t.same(outcome, { kind: 'installed', version: '2.0' });
  const content = makeContent('2.0');
  t.ok(startOf(device, 'root-b', content.root.length).equals(content.root));
  t.ok(startOf(device, 'verity-b', content.verity.length).equals(content.verity));
  t.same(entries(device), ['trivet-a.efi', 'trivet-b+3.efi']);
  t.ok(
    readFileSync(path.join(device.paths.bootPartition, 'trivet/b/board/one.dtb')).equals(
      content.files['board/one.dtb']!,
    ),
  );
  t.same(readBootState(device), {
    running: { slot: 'a', state: 'good', version: '1.0' },
    other: { slot: 'b', state: 'trial', version: '2.0' },
  });
  t.equal(remounts.at(-1), 'ro', 'the boot partition is read-only again');
  t.same(
    await installUpdate(put(makeUpdate({ version: '2.0' })), device, quiet),
    { kind: 'installed', version: '2.0' },
    'installUpdate accepts the same update again before the next start',
  );
});

t.test('installUpdate records the trial in `slots.env` for u-boot', async (t) => {
  const { device, put } = stage(t, { bootChain: 'u-boot', slot: 'b' });
  await installUpdate(put(makeUpdate({ version: '2.0' })), device, quiet);
  t.same(entries(device), ['trivet-a.efi', 'trivet-b.efi']);
  const slots = environment(device, 'slots.env');
  t.match(slots, { good: /^b$/, trial: /^a$/, id: /^[0-9a-f-]{36}$/ });
  t.equal(readBootState(device).other.state, 'trial');
  const tries = encodeEnvironment({ tried: slots.id!, count: '3' });
  writeFileSync(path.join(device.paths.bootPartition, 'trivet/tries.env'), tries);
  t.equal(readBootState(device).other.state, 'failed', 'a version has failed after three tries');
});

for (const bootChain of ['systemd-boot', 'u-boot'] as const) {
  t.test(`installUpdate notes the machine's condition before ${bootChain} can start the slot`, async (t) => {
    const { device, put } = stage(t, { bootChain });
    const states: string[] = [];
    const noteCondition = async (): Promise<void> => void states.push(readBootState(device).other.state);
    await installUpdate(put(makeUpdate({ version: '2.0' })), device, { ...quiet, noteCondition });
    t.strictSame(states, ['empty']);
  });

  t.test(`a machine with ${bootChain} can start after every step of installUpdate`, (t) =>
    cutPowerAtEachStep(t, bootChain, makeUpdate({ version: '2.0' })),
  );
}

t.test('installUpdate refuses a wrong update, says why, and changes nothing', async (t) => {
  const good = makeUpdate({ version: '2.0' });
  const flipped = Buffer.from(good);
  flipped[flipped.length - 1]! ^= 1;
  const changedManifest = Buffer.from(good);
  changedManifest[100]! ^= 1;
  const large = { ...makeContent('2.0'), root: Buffer.alloc(5 * 1024 * 1024) };
  const cases: readonly (readonly [string, Buffer, string, RegExp])[] = [
    ['another file', Buffer.from('hello'), 'notAnUpdate', /not a Trivet update file/],
    ['an empty file', Buffer.alloc(0), 'notAnUpdate', /not a Trivet update file/],
    [
      'an unknown key',
      makeUpdate({ version: '2.0', stranger: true }),
      'signature',
      /not signed with the key/,
    ],
    ['a changed manifest', changedManifest, 'signature', /changed afterwards/],
    ['a cut manifest', good.subarray(0, 200), 'damaged', /ends too soon/],
    ['a cut file', good.subarray(0, good.length - 10), 'damaged', /ends too soon/],
    ['a flipped bit', flipped, 'damaged', /"two.dtb" does not match the signed digest/],
    [
      'another name',
      makeUpdate({ version: '2.0', change: (m) => ({ ...m, name: 'other' }) }),
      'otherDevice',
      /name "other"/,
    ],
    [
      'another architecture',
      makeUpdate({ version: '2.0', change: (m) => ({ ...m, architecture: 'arm64' }) }),
      'otherDevice',
      /"arm64"/,
    ],
    [
      'another target',
      makeUpdate({ version: '2.0', change: (m) => ({ ...m, target: 'generic' }) }),
      'otherDevice',
      /"generic"/,
    ],
    ['an older version', makeUpdate({ version: '1.0~rc1' }), 'notNewer', /the running version 1\.0 is newer/],
    [
      'a root too large',
      makeUpdate({ version: '2.0', content: large }),
      'doesNotFit',
      /needs 5\.0 MiB, but the slot has only 4\.0 MiB/,
    ],
  ];
  for (const [what, bytes, code, message] of cases) {
    const { device, remounts, put } = stage(t);
    leaveOlderVersion(device);
    await t.rejects(installUpdate(put(bytes), device, quiet), { code, message }, what);
    t.same(remounts, [], `${what}: nothing was written to the boot partition`);
    t.ok(isWhole(device, 'b'), `${what}: the other slot is as it was`);
  }
  const { device } = stage(t);
  await t.rejects(installUpdate('/nowhere', device, quiet), { code: 'notAnUpdate', message: /no such file/ });
});

t.test('installUpdate checks the unpacked content, even if the stored bytes are right', async (t) => {
  const { device, put } = stage(t);
  const lies = makeUpdate({
    version: '2.0',
    change: (manifest) => ({
      ...manifest,
      parts: manifest.parts.map((part) =>
        part.kind === 'root' ? { ...part, sha256: sha256(Buffer.from('x')) } : part,
      ),
    }),
  });
  await t.rejects(installUpdate(put(lies), device, quiet), { code: 'damaged' });
  t.equal(bootChoice(device), 'a');
  const bomb = makeUpdate({
    version: '2.0',
    change: (manifest) => ({
      ...manifest,
      parts: manifest.parts.map((part) => (part.kind === 'root' ? { ...part, sizeBytes: 1000 } : part)),
    }),
  });
  await t.rejects(
    installUpdate(put(bomb), device, quiet),
    { code: 'damaged' },
    'installUpdate writes no more than the manifest announces',
  );
  t.equal(startOf(device, 'root-b', 4096).length, 4096);
});

t.test('isStartable returns false for a kernel image that cannot be read', async (t) => {
  // Reading a directory fails in the same way as reading a file that lost its content.
  const broken = path.join(t.testdir({ 'trivet-b.efi': {} }), 'trivet-b.efi');
  t.equal(isStartable(broken), false);
});

t.test('installUpdate does nothing if the version already runs', async (t) => {
  const { device, remounts, put } = stage(t);
  const outcome = await installUpdate(put(makeUpdate({ version: '1.0' })), device, quiet);
  t.same(outcome, { kind: 'running', version: '1.0' });
  t.same(remounts, []);
});

t.test('installUpdate tries a failed version again only if asked to', async (t) => {
  const { device, put } = stage(t);
  writeFileSync(
    path.join(device.paths.bootPartition, 'EFI/Linux/trivet-b+0-3.efi'),
    makeContent('2.0').kernel,
  );
  const file = put(makeUpdate({ version: '2.0' }));
  await t.rejects(installUpdate(file, device, quiet), { code: 'failedBefore', message: /--retry/ });
  t.same(entries(device), ['trivet-a.efi', 'trivet-b+0-3.efi']);
  await installUpdate(put(makeUpdate({ version: '2.1' })), device, quiet);
  t.same(
    entries(device),
    ['trivet-a.efi', 'trivet-b+3.efi'],
    'a newer version replaces the failed one without --retry',
  );
  writeFileSync(
    path.join(device.paths.bootPartition, 'EFI/Linux/trivet-b+0-3.efi'),
    makeContent('2.1').kernel,
  );
  rmSync(path.join(device.paths.bootPartition, 'EFI/Linux/trivet-b+3.efi'));
  await installUpdate(put(makeUpdate({ version: '2.1' })), device, { ...quiet, retry: true });
  t.same(entries(device), ['trivet-a.efi', 'trivet-b+3.efi']);
});

t.test('installUpdate keeps the previous version while the running one is on trial', async (t) => {
  const { device, put } = stage(t, { slot: 'b', version: '2.0' });
  const directory = path.join(device.paths.bootPartition, 'EFI/Linux');
  rmSync(path.join(directory, 'trivet-b.efi'));
  writeFileSync(path.join(directory, 'trivet-b+0-3.efi'), makeContent('2.0').kernel);
  writeFileSync(path.join(directory, 'trivet-a.efi'), makeContent('1.0').kernel);
  await t.rejects(installUpdate(put(makeUpdate({ version: '3.0' })), device, quiet), { code: 'onTrial' });
  t.ok(existsSync(path.join(directory, 'trivet-a.efi')));
});

t.test('installUpdate notices a disk that does not keep the written data', async (t) => {
  const { device, put } = stage(t);
  const failing: Device = {
    ...device,
    actions: {
      ...device.actions,
      dropCaches: () => spoil(device, 'write the root'),
    },
  };
  await t.rejects(installUpdate(put(makeUpdate({ version: '2.0' })), failing, quiet), {
    code: 'device',
    message: /disk is failing/,
  });
  t.equal(bootChoice(device), 'a');
});
