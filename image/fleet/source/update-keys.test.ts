/** Publishes for machines that have no update key yet, or that have the development keys. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { readIndex } from '../../../runtime/machine/updates/source/channel-index.ts';
import { chooseUpdate } from '../../../runtime/machine/updates/source/choose-update.ts';
import { followRoots } from '../../../runtime/machine/updates/source/root-document.ts';
import { parseSignedDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import { addUpdateRoot } from '../../builder/signing/build-keys.ts';
import { developmentKeys, developmentSource } from '../../builder/signing/development-keys.ts';
import { fingerprintOfDirectory } from '../../builder/signing/find-keys.ts';
import { readKeyDirectory } from '../../builder/signing/key-directory.ts';
import { replaceKey } from '../../builder/signing/replace-key.ts';
import { digestOfRoot } from '../../builder/signing/root-documents.ts';
import { signerOf } from '../../builder/signing/signer.ts';
import { readSourceKeys, type SourceKeys } from '../../builder/signing/source-keys.ts';
import { makeBuild } from '../testing/make-build.ts';
import { Workshop } from '../testing/workshop.ts';
import { noIndexOptions } from './change-index.ts';
import { publishUpdates } from './publish.ts';
import { readKeysFor } from './take-over.ts';

const read = (w: Workshop, name: string) =>
  parseSignedDocument(readFileSync(path.join(w.source, name), 'utf8'), name);
const publish = (w: Workshop, keys: SourceKeys, images: string[], hasKey = false) =>
  publishUpdates({
    directory: w.source,
    images,
    channel: 'stable',
    keys,
    hasKey,
    indexOptions: noIndexOptions,
    say: () => {},
  });

t.test('a machine without the update key takes the plain version first, however late it is', async (t) => {
  const w = new Workshop(t);
  const encrypted = (version: string) => w.build(version, { bringsKeyOf: w.keys, isEncrypted: true });
  await w.publish([await w.build('1')]);
  await t.rejects(w.publish([await encrypted('3')]), {
    message: /machines with version 1 lack its key.*--plain/,
  });
  await w.publish([await w.build('2', { bringsKeyOf: w.keys })]);
  for (const version of '345678') await w.publish([await encrypted(version)], { prune: true });
  const { index } = await w.publish([]);
  const choose = (version: string, keyFingerprint?: string) =>
    chooseUpdate(
      index,
      { name: 'kitchen', architecture: 'x86_64', target: 'cloud', version, keyFingerprint },
      { pin: null, failed: [], clusterId: 'c' },
    );
  t.equal(choose('1')?.version, '2');
  t.equal(choose('2', await fingerprintOfDirectory(w.keys))?.version, '8');
  const { versions } = JSON.parse(read(w, 'stable.json').signed) as typeof index;
  t.strictSame(
    versions.map(({ version }) => version),
    ['2'],
    'a machine that knows no encryption sees only this one',
  );
  await w.publish([], { withdraw: ['2'], prune: true });
  t.strictSame(await w.versions(), [...'45678']);
});

t.test('patches are only from versions that have the key, and publishing needs that key', async (t) => {
  const w = new Workshop(t);
  await w.publish([await w.build('1')]);
  const second = await w.build('2', { bringsKeyOf: w.keys, isEncrypted: true });
  const third = await w.build('3', { bringsKeyOf: w.keys, isEncrypted: true });
  await publish(w, await readSourceKeys(w.keys), [second], true);
  const { versions } = await w.publish([third]);
  t.strictSame(
    versions[0]!.patches.map(({ fromVersion }) => fromVersion),
    ['2'],
  );
  for (const name of ['update.key', 'db.key']) rmSync(path.join(w.keys, name));
  await t.rejects(w.publish([third]), { code: 'keys', message: /Copy update\.key/ });
  await t.resolves(w.publish([], { paused: true }), 'a pause needs only index.key');
});

t.test('the owner’s keys take over a source with the development keys', async (t) => {
  const w = new Workshop(t);
  const development = developmentSource();
  mkdirSync(w.at('development'));
  const pem = (await developmentKeys()).filePrivateKey.export({ type: 'pkcs8', format: 'pem' });
  writeFileSync(w.at('development/image.key'), pem);
  await publish(w, development, [await makeBuild(w.at('old'), w.at('development'), { version: '1' })]);
  const keysFor = (isAsked: boolean) =>
    readKeysFor({ source: w.source, keysDirectory: w.keys, isAsked, say: () => {} });
  const rootOfImage = async () =>
    (await addUpdateRoot(signerOf(await readKeyDirectory(w.keys, new Date())), w.keys)).updateRoot!;
  await t.rejects(keysFor(false), { message: /--from-development/ });
  const own = await rootOfImage();
  const updates = { source: '', channel: 'stable', root: digestOfRoot(own) };
  await publish(w, await keysFor(true), [await w.build('2', { bringsKeyOf: w.keys, updates })]);
  t.strictSame(await rootOfImage(), own, 'later images still begin with the first document');
  await replaceKey(w.keys, 'index');
  await publish(w, await keysFor(false), []);
  for (const first of [development.roots[0].document, own]) {
    const { root } = followRoots(first, [read(w, 'root/2.json'), read(w, 'root/3.json')]);
    t.strictSame(
      readIndex(root, read(w, 'stable.json'), 'stable').versions.map(({ version }) => version),
      ['2'],
    );
    t.notSame(root.images.keys, development.roots[0].content.images.keys);
  }
});
