/** Tests that `publishUpdates` refuses what machines would refuse, and says what to do. */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { signDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import { createKeyDirectory } from '../../builder/signing/key-directory.ts';
import { digestOfRoot, newestRoot } from '../../builder/signing/root-documents.ts';
import { readSourceKeys } from '../../builder/signing/source-keys.ts';
import { makeBuild } from '../testing/make-build.ts';
import { Workshop } from '../testing/workshop.ts';

t.setTimeout(120_000);

t.test('publishUpdates refuses images that machines would refuse, and writes nothing', async (t) => {
  const w = new Workshop(t);
  const own = await w.build('1.0');
  const update = (directory: string): string => path.join(directory, 'trivet-kitchen-1.0.update');
  const spoil = (name: string, change: (directory: string) => void): string => {
    cpSync(own, w.at(name), { recursive: true });
    change(w.at(name));
    return w.at(name);
  };
  const others = w.at('others');
  await createKeyDirectory(others, new Date());
  await makeBuild(w.at('foreign'), others, { version: '1.0' });
  const flip = (file: string): void => {
    const bytes = readFileSync(file);
    bytes[bytes.length - 5]! ^= 1;
    writeFileSync(file, bytes);
  };
  const cases: Readonly<Record<string, [image: string, message: RegExp]>> = {
    'no file': [w.at('none'), /none cannot be read: there is no such file or folder\. Name the folder/],
    'no build': [w.keys, /has no build\.json, so it is not a finished build/],
    'a damaged report': [
      spoil('a', (at) => writeFileSync(`${at}/build.json`, '{')),
      /build\.json is damaged/,
    ],
    'a missing update': [spoil('b', (at) => rmSync(update(at))), /1\.0\.update cannot be published.*no such/],
    'an incomplete update': [spoil('c', (at) => truncateSync(update(at), 900)), /incomplete.*Copy it again/],
    'a changed update': [spoil('d', (at) => flip(update(at))), /damaged: its part "kernel"/],
    'something else': [path.join(own, 'build.json'), /not a Trivet update file.*Name the folder/],
    'other keys': [w.at('foreign'), /is not signed with the image key of this update source.*--keys/],
  };
  for (const [name, [image, message]] of Object.entries(cases))
    await t.rejects(w.publish([own, image]), { code: 'publish', message }, name);
  t.notOk(existsSync(w.source));
});

t.test('publishUpdates checks that machines with the new image will trust the update source', async (t) => {
  const w = new Workshop(t);
  const { roots } = await readSourceKeys(w.keys);
  const root = digestOfRoot(newestRoot(roots).document);
  const updates = { source: 'https://updates.example/', channel: 'stable', root };
  await w.publish([await w.build('1.0', { updates })]);
  t.same(w.said, []);
  await w.publish([await w.build('1.1', { updates: null })]);
  t.match(w.said, [/^the recipe of kitchen 1\.1 has no update\.source/]);
  const strange = await w.build('1.2', { updates: { ...updates, root: 'ab' } });
  await t.rejects(w.publish([strange]), { message: /would not trust this update source/ });
});

t.test('publishUpdates refuses an unsuitable directory', async (t) => {
  const w = new Workshop(t);
  const build = await w.build('1.0');
  const publish = (directory: string) => w.publish([build], {}, { directory });
  writeFileSync(w.at('file'), '');
  await t.rejects(publish(w.at('file')), { code: 'publish', message: /it is a file/ });
  await t.rejects(publish(w.at('no/such')), { code: 'publish', message: /folder above it does not exist/ });
  await t.rejects(publish(build), { code: 'publish', message: /output of a build.*publish DIRECTORY IMAGE/ });
  await t.rejects(publish(w.at('out')), {
    code: 'publish',
    message: /has other files, but no update source/,
  });
  await t.rejects(publish(w.keys), { code: 'publish', message: /has private keys/ });
  mkdirSync(w.at('bucket/.git'), { recursive: true });
  await publish(w.at('bucket'));
  await createKeyDirectory(w.at('others'), new Date());
  await makeBuild(w.at('foreign'), w.at('others'), { version: '2.0' });
  await t.rejects(w.publish([w.at('foreign')], {}, { directory: w.at('bucket'), keys: w.at('others') }), {
    code: 'publish',
    message: /root\/1\.json does not belong to your keys.*--keys/,
  });
});

t.test('publishUpdates refuses an index that is damaged or signed with other keys', async (t) => {
  const w = new Workshop(t);
  const build = await w.build('1.0');
  const { index } = await w.publish([build]);
  const file = path.join(w.source, 'stable.json');
  const good = readFileSync(file, 'utf8');
  const { indexKey } = await readSourceKeys(w.keys);
  await createKeyDirectory(w.at('others'), new Date());
  const strange = await readSourceKeys(w.at('others'));
  const cases: Readonly<Record<string, [text: string, message: RegExp]>> = {
    'an empty file': ['', /stable\.json is damaged\. Take it from the web server/],
    'half a file': [good.slice(0, 300), /stable\.json is damaged/],
    'a changed file': [good.replace('1.0', '1.1'), /signed with other keys, or was changed/],
    'the index of others': [
      JSON.stringify(signDocument(index, [strange.indexKey])),
      /signed with other keys, or was changed afterwards.*--keys/,
    ],
    'a later format': [
      JSON.stringify(signDocument({ ...index, format: 'trivet-index-2' }, [indexKey])),
      /newer version of Trivet/,
    ],
  };
  for (const [name, [text, message]] of Object.entries(cases)) {
    writeFileSync(file, text);
    await t.rejects(w.publish([build]), { message }, name);
    t.equal(readFileSync(file, 'utf8'), text, 'the refused index is not changed');
  }
  rmSync(file);
  t.ok((await w.publish([build])).index.number >= index.number, 'publishing again replaces a lost index');
});
