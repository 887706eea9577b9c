import { generateKeyPairSync, sign } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { fileSlotSources } from '../../../image/builder/updates/file-slot.ts';
import { writeUpdateWithCopies } from '../../../image/builder/updates/write-copies.ts';
import { readCopies, readCopy } from '../../machine/updates/copies/running-copies.ts';
import type { Device } from '../../machine/updates/device.ts';
import { installUpdate } from '../../machine/updates/install.ts';
import { isWhole } from '../../machine/updates/testing/slots.ts';
import { makeContent, makeDevice, sha256 } from '../../machine/updates/testing/update.ts';
import { openReleased, withCommit } from './testing/released-code.ts';

const keys = generateKeyPairSync('ed25519');
const publicKey = keys.publicKey.export({ format: 'pem', type: 'spki' }).toString();
const updateKey = '7'.repeat(64);

async function build(t: Test, key: string | undefined): Promise<string> {
  const { root, verity, kernel } = makeContent('2.0');
  const directory = t.testdir({ root, verity, kernel });
  const output = `${directory}/x.update`;
  await writeUpdateWithCopies({
    cache: { directory },
    isQuick: true,
    output,
    workDirectory: directory,
    manifest: {
      name: 'edge',
      version: '2.0',
      architecture: 'x86_64',
      target: 'cloud',
      rootHash: sha256(root),
    },
    sources: fileSlotSources(directory),
    sign: (bytes) => sign(null, bytes, keys.privateKey),
    updateKey: key,
  });
  return output;
}

/** Returns a machine that has installed the file, and runs its version. */
async function installOn(t: Test, update: string | Buffer, install = installUpdate): Promise<Device> {
  const made = makeDevice();
  t.teardown(() => rmSync(made.directory, { recursive: true }));
  const device = { ...made.device, image: { ...made.device.image, publicKey, updateKey } };
  const file = typeof update === 'string' ? update : `${made.directory}/copy`;
  if (typeof update !== 'string') writeFileSync(file, update);
  await install(file, device, { retry: false, tell: () => {} });
  t.ok(isWhole(device, 'b'));
  const kernels = `${device.paths.bootPartition}/EFI/Linux`;
  renameSync(`${kernels}/trivet-b+3.efi`, `${kernels}/trivet-b.efi`);
  return { ...device, slot: 'b', image: { ...device.image, version: '2.0' } };
}

const copyOf = (device: Device, index = 0, offset = 0) =>
  buffer(readCopy(device, readCopies(device)[index]!.copy.sha256, offset));

t.test('a version passes from slot to slot, encrypted and with its signature', async (t) => {
  const first = await installOn(t, await build(t, updateKey));
  const [encrypted, plain] = [await copyOf(first), await copyOf(first, 1)];
  t.has(
    readCopies(first).map(({ copy }) => copy),
    [encrypted, plain].map((bytes) => ({ sha256: sha256(bytes), sizeBytes: bytes.length })),
  );
  t.strictSame([encrypted.includes('root of 2.0'), plain.includes('root of 2.0')], [false, true]);
  for (const offset of [7, 1_500_000])
    t.ok((await copyOf(first, 0, offset)).equals(encrypted.subarray(offset)));
  t.ok((await copyOf(await installOn(t, encrypted))).equals(encrypted), 'the receiver can pass it on');
  await t.rejects(installOn(t, Buffer.from(plain).fill(0, 2_000_000, 2_000_010)), { code: 'damaged' });
  await t.rejects(installOn(t, Buffer.from(plain).fill(0, 16, 80)), { code: 'signature' });
});

t.test(
  'a machine with 0.5.0 keeps the signed heads, and installs a copy',
  withCommit('a579bec'),
  async (t) => {
    const released = await openReleased(t, 'a579bec')('machine/updates/install.ts');
    await t.test('from the update file, and from the copy', async (t) => {
      const first = await installOn(t, await build(t, undefined), released.installUpdate);
      await installOn(t, await copyOf(first), released.installUpdate);
    });
  },
);
