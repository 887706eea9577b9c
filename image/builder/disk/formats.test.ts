/** Checks every format with independent tools: qemu-img, bmaptool, sha256sum. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import t from 'tap';
import { extraFormats } from '../../../runtime/base/formats/names.ts';
import { fc } from '../../../runtime/testing/fast-check.ts';
import { longOnly } from '../../../runtime/testing/long-run.ts';
import { decodeBmap } from '../../base/formats/bmap/bmap.ts';
import { writeFormat } from './formats.ts';
import { parseSums, writeSums } from './sums.ts';
import { noise, runForeign, smallDisk, sparseFile } from './testing/small-disk.ts';
import { writeAtomically } from './write-atomically.ts';
import { sha256OfFile } from './write-disk.ts';

const mebibyte = 2 ** 20;
t.setTimeout(600_000);

async function convertAll(directory: string, raw: string): Promise<void> {
  const sha256 = await sha256OfFile(raw);
  for (const format of diskFormats)
    await writeFormat(format, path.join(directory, `disk.${format}`), {
      raw,
      sha256,
      sourceDateEpoch: 1_767_225_600,
    });
}

const qemuNames = { qcow2: 'qcow2', vmdk: 'vmdk', vhd: 'vpc', vhdx: 'vhdx' } as const;
/** The formats that QEMU reads. */
const diskFormats = ['qcow2', 'vmdk', 'vhd', 'vhdx'] as const;

function compareAll(directory: string, raw: string): void {
  for (const format of diskFormats) {
    const file = path.join(directory, `disk.${format}`);
    // qemu-img compare reads every block of both files.
    runForeign('qemu-img', 'compare', '-f', 'raw', '-F', qemuNames[format], raw, file);
    if (format !== 'vhd') runForeign('qemu-img', 'check', '-f', qemuNames[format], file);
  }
}

t.test('writeFormat writes disks that QEMU accepts and that match the raw image', async (t) => {
  const directory = t.testdir();
  const raw = path.join(directory, 'disk.raw');
  // The content crosses table boundaries (a table covers 512 MiB in qcow2, 32 MiB in vmdk), mixes
  // compressible and incompressible clusters, and reaches the last sector.
  sparseFile(raw, 1100 * mebibyte, [
    { at: 0, bytes: noise(200_000, 'start') },
    { at: 300_000, bytes: Buffer.alloc(150_000, 'text ') },
    { at: 32 * mebibyte - 10, bytes: Buffer.from('across the border of two tables') },
    { at: 512 * mebibyte - 70_000, bytes: noise(140_000, 'middle') },
    { at: 1100 * mebibyte - 1, bytes: Buffer.from('!') },
  ]);
  await convertAll(directory, raw);
  compareAll(directory, raw);
  const info = (format: keyof typeof qemuNames): Record<string, unknown> =>
    JSON.parse(
      runForeign(
        'qemu-img',
        'info',
        '--output=json',
        '-f',
        qemuNames[format],
        path.join(directory, `disk.${format}`),
      ),
    );
  for (const format of diskFormats) t.equal(info(format)['virtual-size'], 1100 * mebibyte, format);
  t.has(info('qcow2'), { 'format-specific': { data: { compat: '1.1', 'compression-type': 'zlib' } } });
  t.match(info('vmdk'), {
    'format-specific': { data: { 'create-type': 'streamOptimized', 'parent-cid': 0xffffffff } },
  });
  t.equal(readFileSync(path.join(directory, 'disk.vhd')).length, 1100 * mebibyte + 512);
  const check = JSON.parse(
    runForeign('qemu-img', 'check', '--output=json', path.join(directory, 'disk.qcow2')),
  );
  t.equal(check['allocated-clusters'], 4 + 3 + 2 + 4 + 1, 'clusters of zeros are not stored');
  t.ok(check['compressed-clusters'] > 3);
  t.match(
    spawnSync('qemu-img', ['check', '-r', 'leaks', path.join(directory, 'disk.qcow2')], { encoding: 'utf8' })
      .stdout,
    /No errors were found/,
  );
});

t.test('writeFormat writes the same bytes again for the same raw image', async (t) => {
  const directory = t.testdir({ one: {}, two: {} });
  const raw = path.join(directory, 'disk.raw');
  sparseFile(raw, 3 * mebibyte, [{ at: 5, bytes: noise(300_000, 'again') }]);
  for (const name of ['one', 'two']) await convertAll(path.join(directory, name), raw);
  for (const format of diskFormats) {
    const read = (name: string): Buffer => readFileSync(path.join(directory, name, `disk.${format}`));
    t.ok(read('one').equals(read('two')), format);
  }
  t.same(
    readdirSync(path.join(directory, 'one')).sort(),
    ['disk.qcow2', 'disk.vhd', 'disk.vhdx', 'disk.vmdk'],
    'writeFormat leaves no other files',
  );
});

t.test('writeFormat rounds the size of a vhd up to a whole mebibyte, as Azure requires', async (t) => {
  const directory = t.testdir();
  const raw = path.join(directory, 'disk.raw');
  sparseFile(raw, 3 * mebibyte + 512, [{ at: 3 * mebibyte, bytes: Buffer.alloc(512, 'end') }]);
  await convertAll(directory, raw);
  const vhd = readFileSync(path.join(directory, 'disk.vhd'));
  t.equal(vhd.length, 4 * mebibyte + 512);
  t.equal(vhd.readBigUInt64BE(vhd.length - 512 + 48), BigInt(4 * mebibyte));
  compareAll(directory, raw);
});

t.test(
  'writeFormat writes a disk of whole gibibytes into an archive, as Google Cloud requires',
  longOnly,
  async (t) => {
    const directory = t.testdir();
    const raw = path.join(directory, 'disk.raw');
    const patches = [
      { at: 0, bytes: noise(300_000, 'start') },
      { at: 9 * mebibyte - 5, bytes: Buffer.from('end!!') },
    ];
    sparseFile(raw, 9 * mebibyte, patches);
    const options = { raw, sha256: await sha256OfFile(raw), sourceDateEpoch: 1_767_225_600 };
    for (const name of ['one.tar.gz', 'two.tar.gz'])
      await writeFormat('gce', path.join(directory, name), options);
    t.equal(
      await sha256OfFile(path.join(directory, 'one.tar.gz')),
      await sha256OfFile(path.join(directory, 'two.tar.gz')),
    );
    const unpacked = path.join(directory, 'unpacked');
    mkdirSync(unpacked);
    runForeign(
      'tar',
      '--extract',
      '--sparse',
      '--gzip',
      `--directory=${unpacked}`,
      '--file',
      path.join(directory, 'one.tar.gz'),
    );
    t.same(readdirSync(unpacked), ['disk.raw']);
    t.equal(statSync(path.join(unpacked, 'disk.raw')).size, 2 ** 30);
    runForeign('qemu-img', 'compare', '-f', 'raw', '-F', 'raw', raw, path.join(unpacked, 'disk.raw'));
    t.equal(
      extraFormats.length,
      diskFormats.length + 3,
      'all formats except ova, gce and img are in diskFormats, which the other tests compare with QEMU',
    );
  },
);

t.test('writeFormat is correct for disks with random content', { timeout: 240_000 }, async (t) => {
  const directory = t.testdir();
  const raw = path.join(directory, 'disk.raw');
  const patch = fc.record({
    at: fc.nat({ max: 9_000_000 }),
    bytes: fc.oneof(
      fc.uint8Array({ minLength: 1, maxLength: 2000 }),
      fc
        .record({ size: fc.integer({ min: 1, max: 200_000 }), seed: fc.string() })
        .map(({ size, seed }) => noise(size, seed)),
      fc.integer({ min: 1, max: 400_000 }).map((size) => new Uint8Array(size).fill(0x61)),
    ),
  });
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 20_000 }),
      fc.array(patch, { maxLength: 6 }),
      async (sectors, patches) => {
        const fitting = patches.filter(({ at, bytes }) => at + bytes.length <= sectors * 512);
        sparseFile(raw, sectors * 512, fitting);
        await convertAll(directory, raw);
        compareAll(directory, raw);
      },
    ),
    { numRuns: 10 },
  );
  t.pass('all disks were equal to their raw images');
});

t.test(
  'writeFormat keeps the earlier file after a failure, and writeAtomically reports a full file system',
  async (t) => {
    const directory = t.testdir({ 'disk.qcow2': 'of an earlier build' });
    const missing = { raw: path.join(directory, 'missing'), sha256: '00'.repeat(32), sourceDateEpoch: 1e9 };
    await t.rejects(writeFormat('qcow2', path.join(directory, 'disk.qcow2'), missing), { code: 'ENOENT' });
    t.same(readdirSync(directory), ['disk.qcow2']);
    t.equal(readFileSync(path.join(directory, 'disk.qcow2'), 'utf8'), 'of an earlier build');
    const full = async (): Promise<void> => {
      throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
    };
    await t.rejects(writeAtomically(path.join(directory, 'new'), full), {
      message: /There is no room for .*new: its file system is full/,
    });
    t.same(readdirSync(directory), ['disk.qcow2']);
  },
);

t.test('writeAtomically removes what a killed build has left of that file, and nothing else', async (t) => {
  const directory = t.testdir({ '.disk.raw.1': 'the user’s', 'disk.raw.2': 'the user’s' });
  const output = path.join(directory, 'disk.raw');
  const program = `const { writeAtomically } = await import(process.argv[1]);
    await writeAtomically(process.argv[2], async () => process.kill(process.pid, 'SIGKILL'));`;
  spawnSync(process.execPath, ['-e', program, import.meta.resolve('./write-atomically.ts'), output]);
  t.equal(readdirSync(directory).length, 3);
  await writeAtomically(output, (file) => file.writeFile('whole'));
  t.same(readdirSync(directory).sort(), ['.disk.raw.1', 'disk.raw', 'disk.raw.2']);
});

t.test(
  'writeBlockMap maps all needed blocks, including zeros of a root file system and of FAT tables',
  async (t) => {
    const directory = t.testdir();
    const { raw, map } = await smallDisk(directory);
    const { ranges, imageBytes, blockSize } = decodeBmap(readFileSync(map, 'utf8'), (text) =>
      createHash('sha256').update(text).digest('hex'),
    );
    // The disk is full of old data. Copy the mapped blocks, as bmaptool does, and compare each partition with
    // the image.
    const disk = Buffer.alloc(imageBytes, 0xff);
    const image = readFileSync(raw);
    for (const { firstBlock, lastBlock } of ranges)
      image.copy(disk, firstBlock * blockSize, firstBlock * blockSize, (lastBlock + 1) * blockSize);
    const part = (buffer: Buffer, from: number, size: number): Buffer =>
      buffer.subarray(from * mebibyte, from * mebibyte + size);
    t.ok(
      part(disk, 35, 3 * mebibyte).equals(part(image, 35, 3 * mebibyte)),
      'the map contains the whole root file system',
    );
    t.ok(part(disk, 43, 20_480).equals(part(image, 43, 20_480)), 'the map contains the hash tree');
    t.ok(
      part(disk, 44, mebibyte).equals(Buffer.alloc(mebibyte)),
      'the start of the empty slot is overwritten with zeros',
    );
    t.ok(
      part(disk, 53, mebibyte).equals(part(image, 53, mebibyte)),
      'the map contains the space after the last partition, with the backup table',
    );
    writeFileSync(path.join(directory, 'esp.out'), part(disk, 1, 34 * mebibyte));
    t.match(runForeign('fsck.fat', '-n', path.join(directory, 'esp.out')), /1 files/);
    runForeign(
      'mcopy',
      '-i',
      path.join(directory, 'esp.out'),
      '::KERNEL.EFI',
      path.join(directory, 'kernel.out'),
    );
    t.ok(
      readFileSync(path.join(directory, 'kernel.out')).equals(readFileSync(path.join(directory, 'kernel'))),
    );
    const mapped = ranges.reduce((sum, { firstBlock, lastBlock }) => sum + lastBlock - firstBlock + 1, 0);
    t.ok(mapped * blockSize < 9 * mebibyte, 'the map leaves out blocks whose content does not matter');
  },
);

t.test(
  'bmaptool copies the raw and the compressed image with our block map, and refuses a changed map or image',
  async (t) => {
    const directory = t.testdir();
    const { raw, map } = await smallDisk(directory);
    writeFileSync(`${raw}.zst`, zstdCompressSync(readFileSync(raw)));
    for (const source of [raw, `${raw}.zst`]) {
      const output = path.join(directory, 'copy');
      rmSync(output, { force: true });
      runForeign('bmaptool', 'copy', '--bmap', map, source, output);
      runForeign('cmp', raw, output);
      t.pass(`the copy of ${path.basename(source)} equals the raw image`);
    }
    const text = readFileSync(map, 'utf8');
    writeFileSync(map, text.replace(/<ImageSize> \d/, '<ImageSize> 9'));
    t.not(
      spawnSync('bmaptool', ['copy', '--bmap', map, raw, path.join(directory, 'copy')]).status,
      0,
      'bmaptool refuses a changed map',
    );
    writeFileSync(map, text);
    const image = readFileSync(raw);
    image[35 * mebibyte + mebibyte + 7]! ^= 1;
    writeFileSync(raw, image);
    t.not(
      spawnSync('bmaptool', ['copy', '--bmap', map, raw, path.join(directory, 'copy')]).status,
      0,
      'bmaptool refuses an image with a flipped bit',
    );
  },
);

t.test('writeSums writes a file that sha256sum --check accepts', async (t) => {
  const directory = t.testdir({ b: 'two', a: 'one' });
  const text = await writeSums(directory, ['b', 'a']);
  t.match(text, /^7692c3ad.* {2}a\n3fc4ccfe.* {2}b\n$/);
  const check = (): number | null =>
    spawnSync('sha256sum', ['--check', 'SHA256SUMS'], { cwd: directory }).status;
  t.equal(check(), 0);
  t.same([...parseSums(text).keys()], ['a', 'b']);
  writeFileSync(path.join(directory, 'b'), 'changed');
  t.equal(check(), 1);
  t.ok(existsSync(path.join(directory, 'SHA256SUMS')));
  mkdirSync(path.join(directory, 'empty'));
  t.equal(await writeSums(path.join(directory, 'empty'), []), '');
});

t.test('the format img is the raw image, compressed with gzip', async (t) => {
  const directory = t.testdir();
  const [raw, image] = [path.join(directory, 'disk.raw'), path.join(directory, 'disk.img')];
  sparseFile(raw, 9 * mebibyte, [{ at: 5 * mebibyte, bytes: noise(300_000, 'middle') }]);
  const sha256 = await sha256OfFile(raw);
  await writeFormat('img', `${image}.gz`, { raw, sha256, sourceDateEpoch: 1 });
  runForeign('gzip', '--decompress', `${image}.gz`);
  t.equal(await sha256OfFile(image), sha256);
});
