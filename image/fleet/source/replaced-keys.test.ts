/** Tests update sources when some of their keys are stored elsewhere, lost or replaced. */
import { cpSync, mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { completeKeyDirectory } from '../../builder/signing/key-directory.ts';
import { replaceKey } from '../../builder/signing/replace-key.ts';
import { digestOfRoot } from '../../builder/signing/root-documents.ts';
import { readSourceKeys } from '../../builder/signing/source-keys.ts';
import { followRoots, readSource } from '../testing/read-source.ts';
import { Workshop } from '../testing/workshop.ts';

t.setTimeout(120_000);

t.test('publishUpdates needs neither root.key nor image.key', async (t) => {
  const w = new Workshop(t);
  const build = await w.build('1.0');
  mkdirSync(w.at('ci'));
  for (const name of ['root', 'index.key'])
    cpSync(path.join(w.keys, name), w.at(`ci/${name}`), { recursive: true });
  await w.publish([build], {}, { keys: w.at('ci') });
  t.same(await w.versions(), ['1.0']);
});

t.test('after root.key was lost, an update can move machines to a source with new keys', async (t) => {
  const w = new Workshop(t);
  await w.publish([await w.build('1.0')]);
  const [keys, directory] = [w.at('new-keys'), w.at('new-updates')];
  cpSync(w.keys, keys, { recursive: true });
  for (const name of ['root.key', 'index.key', 'root']) rmSync(path.join(keys, name), { recursive: true });
  await completeKeyDirectory(keys);
  const { roots } = await readSourceKeys(keys);
  const updates = {
    source: 'https://new.example/',
    channel: 'stable',
    root: digestOfRoot(roots[0].document),
  };
  const build = await w.build('2.0', { updates });
  await w.publish([build], {}, { keys, directory });
  await t.rejects(w.publish([build]), { message: /on purpose, name the \.update file/ });
  await w.publish([path.join(build, 'trivet-kitchen-2.0.update')]);
  t.same([await w.versions(), (await readSource(directory)).versions.length], [['1.0', '2.0'], 1]);
});

t.test('machines accept a replaced index.key and root.key in all channels', async (t) => {
  const w = new Workshop(t);
  await w.publish([await w.build('1.0')]);
  await w.publish([await w.build('1.0')], {}, { channel: 'beta' });
  cpSync(w.keys, w.at('old-keys'), { recursive: true });
  await replaceKey(w.keys, 'index');
  await replaceKey(w.keys, 'root');
  await w.publish([]);
  t.equal(followRoots(w.source).number, 3);
  t.same([await w.versions(), await w.versions('beta')], [['1.0'], ['1.0']]);
  await t.rejects(w.publish([], {}, { keys: w.at('old-keys') }), {
    message: /root\/2\.json is newer than your keys.*Copy the directory of keys/,
  });
  await replaceKey(w.keys, 'image');
  const { index } = await w.publish([await w.build('1.1')]);
  t.equal(followRoots(w.source).number, 4);
  t.same(
    [await w.versions(), await w.versions('beta')],
    [['1.1'], []],
    'versions signed with the old image key are removed',
  );
  t.match(w.said, [/^removed from beta\.json,.*: kitchen 1\.0$/, /^removed from stable\.json/]);
  t.equal((await w.publish([])).index.number, index.number + 1);
  t.equal(w.said.length, 2);
});
