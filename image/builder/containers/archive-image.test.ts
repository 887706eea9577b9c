import { execFileSync } from 'node:child_process';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import t from 'tap';
import { architectureOf } from '../../base/architecture.ts';
import { walk } from '../../base/file-tree/file-tree.ts';
import { archiveDigest } from './archive-digest.ts';
import { readArchiveImage } from './archive-image.ts';
import { addImage, type TestLayer, tarOf, writeIndex } from './testing/write-layout.ts';

/** Returns the paths in the image that the builder chooses from these manifests. */
async function read(directory: string, ...manifests: readonly object[]): Promise<readonly string[]> {
  writeIndex(directory, manifests);
  const architecture = architectureOf('x86_64');
  const { root } = await readArchiveImage({ file: directory, architecture, workDirectory: directory });
  return [...walk(root)].map(({ path }) => path);
}

t.test('readArchiveImage chooses by platform, and counts an image with two tags once', async (t) => {
  const directory = t.testdir({});
  const image = (name: string, config = {}) => addImage(directory, [{ tar: tarOf([name]) }], config);
  const [own, arm] = [image('own'), image('arm', { architecture: 'arm64' })];
  t.same(await read(directory, own, own), ['own']);
  t.equal(await archiveDigest(directory), own.digest);
  const absent = { digest: `sha256:${'0'.repeat(64)}`, platform: { os: 'linux', architecture: 's390x' } };
  t.same(await read(directory, absent, arm, image('fast', { variant: 'v3' }), own), ['own']);
  await t.rejects(read(directory, absent, arm), /for linux.s390x, linux.arm64, not for linux.amd64/);
  await t.rejects(read(directory, own, image('other')), /several images/);
});

t.test('readArchiveImage refuses layers that are incomplete or differ from diff_ids', async (t) => {
  const directory = t.testdir({});
  const tar = tarOf(['first', 'second']);
  const refuses = (layer: TestLayer, message: RegExp, config = {}) =>
    t.rejects(read(directory, addImage(directory, [layer], config)), { code: 'recipe', message });
  await refuses(
    { tar, packed: { format: 'gzip', bytes: gzipSync(tarOf(['first'])) } },
    /match rootfs.diff_ids/,
  );
  await refuses(
    { tar, packed: { format: 'zstd', bytes: zstdCompressSync(tar).subarray(0, -1) } },
    /end of file/,
  );
  await refuses({ tar }, /diff_ids lists 0/, { rootfs: { diff_ids: [] } });
  await refuses({ tar: tar.subarray(0, 514) }, /ends within "first"/);
  for (const format of ['--format=gnu', '--format=pax --sparse-version=0.0']) {
    const script = `truncate -s 1M holes; echo end >> holes; tar -cS ${format} holes`;
    await refuses({ tar: execFileSync('sh', ['-ec', script], { cwd: directory }) }, /without --sparse/);
  }
});

t.test('readArchiveImage accepts empty layers, and leaves out devices', async (t) => {
  const directory = t.testdir({});
  const device = execFileSync('tar', ['-cC', '/dev', 'null']).subarray(0, 512);
  const linked = Buffer.concat([device, tarOf([{ name: 'same', kind: 'hardLink', target: 'null' }])]);
  const layers = [tarOf(['kept', 'null']), Buffer.alloc(0), linked].map((tar) => ({ tar }));
  t.same(await read(directory, addImage(directory, layers)), ['kept']);
});
