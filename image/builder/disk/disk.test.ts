import { execFileSync } from 'node:child_process';
import {
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import t from 'tap';
import { decodeTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { architectureOf } from '../../base/architecture.ts';
import { openCache } from '../../base/cache/cache.ts';
import { targetOf } from '../targets.ts';
import { compressImage } from './compress.ts';
import { layOutDisk } from './partitions.ts';
import { writeDisk } from './write-disk.ts';

const mebibyte = 2 ** 20;
const options = {
  architecture: architectureOf('x86_64'),
  target: targetOf('cloud'),
  espBytes: 40 * mebibyte,
  slotBytes: 16 * mebibyte,
  verityBytes: 2 * mebibyte,
  root: { rootHash: '0123456789abcdef'.repeat(4), dataBytes: 10 * mebibyte, hashBytes: mebibyte },
};

t.test('layOutDisk places boot partition and slots one after another, aligned to mebibytes', async (t) => {
  const layout = layOutDisk(options);
  t.same(
    layout.partitions.map(({ name, firstLba, sectors }) => [name, firstLba / 2048, sectors / 2048]),
    [
      ['esp', 1, 40],
      ['root-a', 41, 16],
      ['verity-a', 57, 2],
      ['root-b', 59, 16],
      ['verity-b', 75, 2],
    ],
  );
  t.equal(layout.diskSectors / 2048, 78);
});

t.test(
  'layOutDisk derives the GUIDs of slot A from its root hash, as the partition specification requires',
  async (t) => {
    const [, root, verity] = layOutDisk(options).partitions;
    t.equal(root?.guid, '01234567-89ab-cdef-0123-456789abcdef');
    t.equal(verity?.guid, root?.guid);
    const guids = layOutDisk({
      ...options,
      root: { ...options.root, rootHash: 'ab'.repeat(16) + 'cd'.repeat(16) },
    });
    t.equal(new Set(guids.partitions.map((partition) => partition.guid)).size, 5);
  },
);

t.test('layOutDisk refuses a root file system that leaves less than 10 % of its slot free', async (t) => {
  const withRoot = (mebibytes: number): unknown =>
    layOutDisk({ ...options, root: { ...options.root, dataBytes: mebibytes * mebibyte } });
  t.doesNotThrow(() => withRoot(14));
  t.throws(() => withRoot(15), {
    code: 'does-not-fit',
    message: /has 15 MiB and leaves only 6 % free of a slot of 16 MiB.* sizes\.slot .* at least 18M/,
  });
  t.throws(() => withRoot(17), { message: /has 17 MiB and does not fit in a slot of 16 MiB/ });
});

t.test(
  'writeDisk writes contents at the offsets in the partition table, and leaves holes elsewhere',
  async (t) => {
    const directory = t.testdir();
    const file = path.join(directory, 'root');
    writeFileSync(file, Buffer.concat([Buffer.alloc(8 * mebibyte), Buffer.from('the end')]));
    const output = path.join(directory, 'disk.raw');
    const layout = layOutDisk(options);
    await writeDisk(output, layout, { 'root-a': file });
    const disk = readFileSync(output);
    t.equal(disk.length, layout.diskSectors * 512);
    t.same(decodeTable(disk).partitions, layout.partitions);
    t.equal(disk.toString('latin1', (41 + 8) * mebibyte, (41 + 8) * mebibyte + 7), 'the end');
    t.ok(statSync(output).blocks * 512 < mebibyte, 'zeros take no space');
  },
);

t.test('compressImage makes a file that zstd reads, and compresses only changed frames', async (t) => {
  const directory = t.testdir({ cache: {} });
  const cache = openCache({ XDG_CACHE_HOME: path.join(directory, 'cache') });
  const [input, output] = [path.join(directory, 'raw'), path.join(directory, 'raw.zst')];
  const content = Buffer.alloc(10 * mebibyte, 'some text ');
  writeFileSync(input, content);
  await compressImage(cache, input, output);
  t.ok(zstdDecompressSync(readFileSync(output)).equals(content));
  const frames = path.join(cache.directory, 'frames');
  const first = readdirSync(frames);
  for (const name of first) utimesSync(path.join(frames, name), 1, 1);
  content[9 * mebibyte] = 0;
  writeFileSync(input, content);
  await compressImage(cache, input, output);
  const added = readdirSync(frames).filter((name) => !first.includes(name));
  t.equal(added.length, 1, 'one frame is new');
  t.ok(zstdDecompressSync(readFileSync(output)).equals(content));
  t.match(
    execFileSync('ls', [directory], { encoding: 'utf8' }),
    /^cache\nraw\nraw\.zst\n$/,
    'no temporary file is left',
  );
});

t.test(
  'compressImage compresses frames with the same content at the same time, with an empty cache',
  async (t) => {
    const directory = t.testdir();
    const input = path.join(directory, 'zeros');
    writeFileSync(input, '');
    truncateSync(input, 8 * mebibyte);
    const output = path.join(directory, 'zeros.zst');
    // Repeat the test, because either of the two frames may finish first.
    for (let round = 0; round < 20; round += 1) {
      const cache = openCache({ XDG_CACHE_HOME: path.join(directory, `cache-${round}`) });
      await compressImage(cache, input, output);
      t.equal(
        readdirSync(path.join(cache.directory, 'frames')).length,
        1,
        'the cache has one frame and no unfinished file',
      );
    }
    t.equal(zstdDecompressSync(readFileSync(output)).length, 8 * mebibyte);
  },
);

t.test('compressImage deletes old frames while another build writes and deletes frames', async (t) => {
  const directory = t.testdir({ raw: 'some text', trivet: { frames: { '.unfinished': '' } } });
  const frames = path.join(directory, 'trivet/frames');
  utimesSync(path.join(frames, '.unfinished'), 1, 1);
  for (let frame = 0; frame < 512; frame += 1) {
    writeFileSync(path.join(frames, `old-${frame}`), '');
    utimesSync(path.join(frames, `old-${frame}`), 1000 + frame, 1000 + frame);
  }
  // Like a deleted frame, a link without a target is listed and then not found.
  symlinkSync('nowhere', path.join(frames, 'deleted'));
  const output = path.join(directory, 'raw.zst');
  await compressImage(openCache({ XDG_CACHE_HOME: directory }), path.join(directory, 'raw'), output);
  t.equal(zstdDecompressSync(readFileSync(output)).toString(), 'some text');
  const left = readdirSync(frames);
  t.same(
    ['.unfinished', 'old-0', 'old-1'].map((name) => left.includes(name)),
    [true, false, true],
  );
});

t.test('compressImage compresses a frame again that is damaged in the cache', async (t) => {
  const directory = t.testdir({ raw: Buffer.alloc(mebibyte, 'some text ') });
  const at = (name: string): string => path.join(directory, name);
  await compressImage({ directory }, at('raw'), at('first.zst'));
  for (const name of readdirSync(at('frames'))) truncateSync(at(`frames/${name}`), 20);
  await compressImage({ directory }, at('raw'), at('second.zst'));
  t.ok(readFileSync(at('second.zst')).equals(readFileSync(at('first.zst'))));
});

t.test('every frame of compressImage states its size, as Raspberry Pi Imager needs', async (t) => {
  const directory = t.testdir({ raw: Buffer.alloc(5 * mebibyte) });
  const output = path.join(directory, 'raw.zst');
  const [first = 0] = await compressImage(
    openCache({ XDG_CACHE_HOME: directory }),
    path.join(directory, 'raw'),
    output,
  );
  const bytes = readFileSync(output);
  // The descriptor 0xa4 means one segment, a checksum, and a size of four bytes (RFC 8878, 3.1.1.1).
  t.strictSame(
    [0, first].map((at) => [bytes[at + 4], bytes.readUInt32LE(at + 5)]),
    [
      [0xa4, 4 * mebibyte],
      [0xa4, mebibyte],
    ],
  );
});

t.test('a quick compressImage keeps the content, and leaves no frames for a normal build', async (t) => {
  const raw = Buffer.alloc(5 * mebibyte, 'some text ');
  const directory = t.testdir({ raw });
  const at = (name: string): string => path.join(directory, name);
  await compressImage({ directory }, at('raw'), at('raw.zst'), { isQuick: true });
  t.ok(zstdDecompressSync(readFileSync(at('raw.zst'))).equals(raw));
  t.strictSame(readdirSync(at('frames')), []);
});
