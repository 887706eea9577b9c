import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import {
  makeContent,
  makeDevice,
  makeUpdate,
  sha256,
} from '../../../runtime/machine/updates/testing/update.ts';
import { makePatch } from '../../builder/updates/testing/make-patch.ts';
import { inspectUpdate } from './inspect-update.ts';

const { device, directory } = makeDevice();
t.teardown(() => rmSync(directory, { recursive: true }));
const { publicKey } = device.image;
const update = makeUpdate({ version: '2.0' });
const [oldHash, newHash] = ['1.0', '2.0'].map((version) => sha256(makeContent(version).root));

t.test('inspectUpdate tells what an update and a patch are for, and who signed them', async (t) => {
  const patch = await makePatch(makeUpdate({ version: '1.0' }), update, publicKey);
  const signed = t.testdir({ 'x.update': update, 'x.patch': patch, 'image.pub': publicKey });
  const common = {
    name: 'edge',
    version: '2.0',
    architecture: 'x86_64',
    target: 'cloud',
    rootHash: newHash!,
  };
  const full = await inspectUpdate(path.join(signed, 'x.update'));
  t.match(full, { ...common, from: null, signedBy: 'image.pub', sizeBytes: update.length });
  const shown = await inspectUpdate(path.join(signed, 'x.patch'));
  t.match(shown, { ...common, from: { version: /^1\.0$/, rootHash: oldHash! }, signedBy: 'image.pub' });
  t.same(
    shown?.parts.map(({ name }) => name),
    ['root', 'verity', 'kernel', 'board/one.dtb', 'two.dtb'],
  );
  const stored = shown?.parts.reduce((sum, part) => sum + part.storedBytes, 0) ?? 0;
  t.ok(stored > 0 && stored < patch.length);
  rmSync(path.join(signed, 'image.pub'));
  t.match(await inspectUpdate(path.join(signed, 'x.patch')), { signedBy: null });
});

t.test('inspectUpdate returns null for other files, and says if an update is damaged', async (t) => {
  const file = path.join(t.testdir({ x: 'hello' }), 'x');
  t.equal(await inspectUpdate(file), null);
  t.equal(await inspectUpdate(`${file}-missing`), null);
  writeFileSync(file, update.subarray(0, 300));
  await t.rejects(inspectUpdate(file), { code: 'not-an-image', message: /x cannot be shown\. / });
});
