import { createHash } from 'node:crypto';
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { readRootImages } from './root-images.ts';

const digestOf = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`;
const diffId = digestOf('files');
const pause = {
  format: 1,
  reference: 'trivet.local/pause:1',
  digest: digestOf('manifest'),
  configDigest: digestOf('config'),
  diffId,
};
const entries = (description: object) => ({
  rootfs: {},
  'config.json': 'config',
  'manifest.json': 'manifest',
  'image.json': JSON.stringify(description),
});

t.test('readRootImages reads valid images, and names the file and the field of each error', async (t) => {
  const other = { ...pause, reference: 'registry.local:5000/a/b:2' };
  const directory = t.testdir({ pause: entries(pause), plain: entries(other) });
  const documents = {
    config: { digest: pause.configDigest, bytes: Buffer.from('config') },
    manifest: { digest: pause.digest, bytes: Buffer.from('manifest') },
  };
  const place = (entry: string): string => path.join(directory, entry, 'rootfs');
  t.same(readRootImages(directory), {
    images: [
      { name: pause.reference, directory: place('pause'), layer: diffId, ...documents },
      { name: other.reference, directory: place('plain'), layer: diffId, ...documents },
    ],
    problems: [],
  });

  const name = '"reference" must be a name with registry and tag, like trivet.local/pause:1';
  const cases: readonly (readonly [unknown, string])[] = [
    [null, 'must be a JSON object'],
    [{ ...other, format: 2 }, '"format" must be 1'],
    [{ ...other, reference: 'pause:1' }, name],
    [{ ...other, reference: 'registry.local:5000/pause' }, name],
    [{ ...other, diffId: 'one' }, '"diffId" must be "sha256:" and 64 hexadecimal digits'],
    [
      { ...other, configDigest: diffId },
      `${directory}/plain/config.json does not have the digest ${diffId}: build the image again`,
    ],
    [pause, `"reference" is already used by ${directory}/pause: choose another`],
  ];
  const file = path.join(directory, 'plain/image.json');
  for (const [description, problem] of cases) {
    writeFileSync(file, JSON.stringify(description));
    const read = readRootImages(directory);
    t.same(read.problems, [`${file}: ${problem}`]);
    t.same(read.images.length, 1, 'the other image can be used');
  }
  writeFileSync(file, JSON.stringify(other));
  rmdirSync(place('plain'));
  t.match(readRootImages(directory).problems, [
    /the directory .*plain\/rootfs with the image's files is missing/,
  ]);
  mkdirSync(path.join(directory, 'empty'));
  t.match(readRootImages(directory).problems, [/empty\/image.json: ENOENT/, /plain/]);
});

t.test('readRootImages finds no images if the directory does not exist', async (t) => {
  t.same(readRootImages(path.join(t.testdir(), 'missing')), { images: [], problems: [] });
});

t.test('readRootImages also reads the images of an installed engine', async (t) => {
  const directory = t.testdir({ engine: { images: { pause: entries(pause) } } });
  t.match(readRootImages(path.join(directory, 'images')).images, [{ name: pause.reference }]);
});

t.test('a name that only replaced images have means the one that was replaced last', async (t) => {
  const replaced = (earlier: string) => ({ ...entries(pause), earlier });
  const directory = t.testdir({ a: replaced('900'), b: replaced('2000'), c: replaced('1000') });
  t.match(readRootImages(directory), { images: [{ directory: path.join(directory, 'b/rootfs') }] });
});
