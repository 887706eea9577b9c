import { cpSync, existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { publicKeyOf } from '../../../runtime/machine/updates/source/signed-document.ts';
import { followRoots } from '../../fleet/testing/read-source.ts';
import { addUpdateRoot } from './build-keys.ts';
import { developmentKeys, developmentSource } from './development-keys.ts';
import { completeKeyDirectory, createKeyDirectory, readKeyDirectory } from './key-directory.ts';
import { readPrivateKey } from './key-files.ts';
import { replaceKey } from './replace-key.ts';
import { newestRoot } from './root-documents.ts';
import { signerOf } from './signer.ts';
import { readSourceKeys, requireRoots } from './source-keys.ts';

const now = new Date('2026-06-01T12:00:00Z');
const made = path.join(t.testdir(), 'keys');
await createKeyDirectory(made, now);

/** Copies the keys, so that each test can change them. `without` removes files. */
function copyKeys(t: Test, ...without: string[]): string {
  const directory = path.join(t.testdir(), 'keys');
  cpSync(made, directory, { recursive: true });
  for (const name of without) rmSync(path.join(directory, name), { recursive: true });
  return directory;
}

async function publicKeyIn(directory: string, name: string): Promise<string> {
  return publicKeyOf(await readPrivateKey(path.join(directory, name), 'ed25519'));
}

t.test('createKeyDirectory makes the keys of an update source, and names them in root/1.json', async (t) => {
  for (const name of ['root.key', 'index.key'])
    t.equal(statSync(path.join(made, name)).mode & 0o777, 0o600, name);
  t.match(followRoots(made), {
    number: 1,
    root: { keys: [await publicKeyIn(made, 'root.key')], threshold: 1 },
    index: { keys: [await publicKeyIn(made, 'index.key')] },
    images: { keys: [await publicKeyIn(made, 'image.key')] },
  });
});

t.test('developmentSource returns the same keys on every machine', async (t) => {
  const { roots, indexKey } = developmentSource();
  t.equal(publicKeyOf(indexKey), 'MCowBQYDK2VwAyEAUdK551pA0lj3U0Rm2p5Q6zZ7es7cLwXtsxyQryeka+E=');
  const { images } = newestRoot(roots).content;
  t.same(images.keys, [publicKeyOf((await developmentKeys()).publicKeyPem)]);
});

t.test(
  'only completeKeyDirectory makes the keys of an update source that a directory never had',
  async (t) => {
    const directory = copyKeys(t, 'root', 'root.key', 'index.key');
    await t.rejects(readSourceKeys(directory), { code: 'keys', message: /trivet keys complete --dir/ });
    const both = await Promise.all([completeKeyDirectory(directory), completeKeyDirectory(directory)]);
    t.strictSame(
      both.flat().sort(),
      ['index.key', 'root', 'root.key'],
      'two commands at the same time make them once',
    );
    t.equal((await readSourceKeys(directory)).roots.length, 1);
    t.equal(
      (await readKeyDirectory(directory, now)).publicKeyPem,
      (await readKeyDirectory(made, now)).publicKeyPem,
    );
    await t.rejects(completeKeyDirectory(copyKeys(t, 'root', 'root.key')), {
      message: /has index\.key, but no root\/1\.json/,
    });
  },
);

t.test('readSourceKeys refuses an incomplete copy of the keys, and makes no new keys', async (t) => {
  const cases: Readonly<Record<string, [without: string[], message: RegExp]>> = {
    'without the root documents': [['root', 'root.key'], /has no root\/1\.json, .* Copy the folder/],
    'without the index key': [['index.key'], /index\.key is missing, .*trivet keys replace index --dir/],
    'without any key': [['.'], /image\.pub cannot be read: there is no such file.*your backup/],
  };
  for (const [name, [without, message]] of Object.entries(cases))
    await t.rejects(readSourceKeys(copyKeys(t, ...without)), { code: 'keys', message }, name);
  const directory = copyKeys(t);
  writeFileSync(path.join(directory, 'root/1.json'), '{}');
  await t.rejects(readSourceKeys(directory), { code: 'keys', message: /1\.json is damaged/ });
  cpSync(path.join(made, 'root/1.json'), path.join(directory, 'root/3.json'));
  cpSync(path.join(made, 'root/1.json'), path.join(directory, 'root/1.json'));
  await t.rejects(readSourceKeys(directory), { code: 'keys', message: /root\/2\.json is missing/ });
});

t.test('machines that know only the first root document accept keys from replaceKey', async (t) => {
  const directory = copyKeys(t);
  const old = await publicKeyIn(directory, 'index.key');
  for (const [index, name] of (['index', 'image', 'root', 'index'] as const).entries()) {
    const replaced = await replaceKey(directory, name);
    t.match(replaced, { number: index + 2, oldKeyFile: path.join(directory, `${name}-${index + 1}.key`) });
    t.ok(existsSync(replaced.oldKeyFile!), name);
  }
  const root = followRoots(directory);
  t.equal(root.number, 5);
  t.same(root.index.keys, [await publicKeyIn(directory, 'index.key')]);
  t.same(root.images.keys, [await publicKeyIn(directory, 'image.key')]);
  t.same(root.root.keys, [await publicKeyIn(directory, 'root.key')]);
  t.equal(await publicKeyIn(directory, 'index-1.key'), old, 'the old key is kept');
  t.ok(await readKeyDirectory(directory, now), 'image.pub belongs to the new image.key');
  t.equal((await readSourceKeys(directory)).roots.length, 5);
});

t.test('without root.key, the other keys can be read, but no key can be replaced', async (t) => {
  const directory = copyKeys(t, 'root.key');
  t.ok(await readSourceKeys(directory));
  await t.rejects(replaceKey(directory, 'index'), {
    code: 'keys',
    message: /root\.key is not here, .*Copy it/,
  });
  t.same(readdirSync(path.join(directory, 'root')), ['1.json']);
  cpSync(path.join(directory, 'index.key'), path.join(directory, 'root.key'));
  await t.rejects(replaceKey(directory, 'index'), {
    code: 'keys',
    message: /is not the root key that root\/1/,
  });
  await t.rejects(replaceKey(copyKeys(t, 'root'), 'index'), {
    code: 'keys',
    message: /has no root\/1\.json/,
  });
});

t.test('reading the keys completes or undoes a replacement that a power cut has interrupted', async (t) => {
  const directory = copyKeys(t);
  await replaceKey(directory, 'image');
  const at = (name: string): string => path.join(directory, name);
  // Simulate a power cut just after the new root document was written.
  cpSync(at('image.key'), at('next-image.key'));
  cpSync(at('image-1.key'), at('image.key'));
  cpSync(path.join(made, 'image.pub'), at('image.pub'));
  rmSync(at('image-1.key'));
  const { publicKeyPem } = await readKeyDirectory(directory, now);
  t.same(followRoots(directory).images.keys, [publicKeyOf(publicKeyPem)]);
  t.ok(existsSync(at('image-1.key')));
  t.notOk(existsSync(at('next-image.key')));
  // Simulate a power cut just before the new root document was written.
  cpSync(at('image-1.key'), at('next-index.key'));
  const { indexKey } = await readSourceKeys(directory);
  t.equal(publicKeyOf(indexKey), await publicKeyIn(made, 'index.key'));
  t.notOk(existsSync(at('next-index.key')));
});

t.test('addUpdateRoot adds the newest root document to an image', async (t) => {
  const directory = copyKeys(t);
  const signer = async () => signerOf(await readKeyDirectory(directory, now));
  await replaceKey(directory, 'image');
  const { updateRoot } = await addUpdateRoot(await signer(), directory);
  t.same(updateRoot, newestRoot(await requireRoots(directory)).document);
  const other = signerOf(await readKeyDirectory(made, now));
  await t.rejects(addUpdateRoot(other, directory), { code: 'keys', message: /refuse this image/ });
  const development = await addUpdateRoot(signerOf(await developmentKeys()), null);
  t.same(development.updateRoot, newestRoot(developmentSource().roots).document);
});
