import t from 'tap';
import { empty } from '../../../testing/empty.ts';
import { type NewChannelIndex, readIndex } from './channel-index.ts';
import { chooseUpdate, isInShare } from './choose-update.ts';
import { readFirstRoot, readNextRoot } from './root-document.ts';
import { parseSignedDocument, type SignedDocument, signDocument } from './signed-document.ts';
import { makeKey, makeRoot, type RootKeys } from './testing/source-keys.ts';

const keys: RootKeys = { root: [makeKey()], index: makeKey(), image: makeKey() };
const root = readFirstRoot(makeRoot(1, keys));

const hash = 'a'.repeat(64);
const version = (number: string, share = 1) => ({
  name: 'kitchen',
  architecture: 'x86_64',
  target: 'cloud',
  version: number,
  file: { path: `files/${hash}.update`, sizeBytes: 1, sha256: hash },
  share,
});
const content: NewChannelIndex = {
  format: 'trivet-index-1',
  channel: 'stable',
  number: 7,
  date: '2026-12-24T12:00:00Z',
  versions: ['1.0', '1.2', '1.10'].map((number) => version(number)),
};
const index = (change: Partial<NewChannelIndex> = {}): SignedDocument =>
  signDocument({ ...content, ...change }, [keys.index]);

t.test('readIndex reads an index that an index key has signed', async (t) => {
  const read = readIndex(root, parseSignedDocument(JSON.stringify(index()), 'stable.json'), 'stable');
  t.match(read, { number: 7, withdrawn: empty, paused: false, versions: [{ share: 1 }, Object, Object] });
});

t.test('readIndex refuses an index with a wrong signature, channel, path or format', async (t) => {
  const refused: Readonly<Record<string, [SignedDocument, RegExp]>> = {
    'an index that only an image key has signed': [signDocument(content, [keys.image]), /index key/],
    'an index that was changed after it was signed': [
      { ...index(), signed: JSON.stringify({ ...content, number: 8 }) },
      /index key/,
    ],
    'an index of another channel': [index({ channel: 'beta' }), /channel beta/],
    'an index whose files are outside of the update source': [
      index({ versions: [{ ...version('2'), file: { path: '../x', sizeBytes: 1, sha256: hash } }] }),
      /versions\.0\.file\.path/,
    ],
    'an index of a later format': [
      signDocument({ ...content, format: 'trivet-index-2' }, [keys.index]),
      /newer version/,
    ],
  };
  for (const [name, [document, message]] of Object.entries(refused))
    t.throws(() => readIndex(root, document, 'stable'), { message }, name);
  t.throws(() => parseSignedDocument('<html>Please log in</html>', 'stable.json'), { message: /web page/ });
  t.throws(() => parseSignedDocument('{}', 'stable.json'), { message: /proxy/ });
});

t.test('a new root document replaces the keys if it is signed with the previous root keys', async (t) => {
  const next: RootKeys = { root: [makeKey()], index: makeKey(), image: makeKey() };
  const changed = readNextRoot(root, makeRoot(2, next, [...keys.root, ...next.root]));
  t.throws(
    () => readIndex(changed, index(), 'stable'),
    { message: /index key/ },
    'the old index key is no longer valid',
  );
  t.throws(() => readNextRoot(root, makeRoot(2, next)), { message: /0 of 1 signatures/ });
  t.throws(() => readNextRoot(root, makeRoot(2, next, keys.root)), { message: /0 of 1 signatures/ });
  t.throws(() => readNextRoot(root, makeRoot(3, next, [...keys.root, ...next.root])), {
    message: /number 3/,
  });
});

t.test('a root document needs as many different signers as its threshold', async (t) => {
  const [a, b, c] = [makeKey(), makeKey(), makeKey()];
  const two: RootKeys = { ...keys, root: [a, b, c], threshold: 2 };
  const trusted = readFirstRoot(makeRoot(1, two));
  t.throws(() => readNextRoot(trusted, makeRoot(2, two, [a, a])), { message: /1 of 2 signatures/ });
  t.equal(readNextRoot(trusted, makeRoot(2, two, [a, c])).number, 2);
});

t.test('chooseUpdate returns the newest version that a machine may install', async (t) => {
  const image = { name: 'kitchen', architecture: 'x86_64', target: 'cloud', version: '1.0' };
  const options = { pin: null, failed: [], clusterId: 'c1' };
  const choose = (change: Partial<NewChannelIndex>, more = {}, running = image): string | null =>
    chooseUpdate(readIndex(root, index(change), 'stable'), running, { ...options, ...more })?.version ?? null;
  t.equal(choose({}), '1.10');
  t.equal(choose({}, {}, { ...image, version: '1.10' }), null, 'the newest version runs already');
  t.equal(choose({}, {}, { ...image, version: '2' }), null, 'an older version is never chosen');
  t.equal(choose({}, {}, { ...image, target: 'generic' }), null, 'an image for another target is not chosen');
  t.equal(choose({ withdrawn: ['1.10'] }), '1.2');
  t.equal(choose({}, { pin: '1.2' }), '1.2');
  t.equal(choose({}, { failed: ['1.10', '1.2'] }), null);
  t.equal(choose({ paused: true }), null);
  t.equal(
    choose({ versions: [version('1.2'), version('1.10', 0)] }),
    '1.2',
    'a version that no cluster may install yet is not chosen',
  );
  t.equal(
    choose({ versions: [version('1.2', 0), version('1.10', 0)] }),
    null,
    'an earlier version with share 0 stays blocked after a newer one is published',
  );
});

t.test('isInShare returns true for about the given share of clusters', async (t) => {
  const clusters = Array.from({ length: 2_000 }, (_, i) => `cluster ${i}`);
  const count = clusters.filter((id) => isInShare(id, '1.10', 0.25)).length;
  t.ok(count > 400 && count < 600, `${count} of 2,000`);
});
