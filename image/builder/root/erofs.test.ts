/** Tests the layers of the root file system, and their cache, with Debian's mkfs.erofs. */
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../../base/cache/cache.ts';
import { digestOfTree } from '../../base/file-tree/digests.ts';
import { type FileNode, newDirectory, ownedByRoot, place } from '../../base/file-tree/file-tree.ts';
import { readDirectory } from '../../base/file-tree/read-directory.ts';
import { toolsFor } from '../tools/provide-tools.ts';
import { runTool } from '../tools/tools.ts';
import { makeRootFileSystem } from './erofs.ts';

t.setTimeout(300_000);
const tools = { ...(await toolsFor(openCache(), null)), sourceDateEpoch: 1_700_000_000 };
const scratch = t.testdir();
const newFolder = (): string => mkdtempSync(path.join(scratch, 'folder-'));
const layers = [['usr/lib', 'bin'], ['missing'], ['usr/bin/program'], ['images/web/usr'], ['images/web']];

function fileOf(content: string | Buffer, mode = 0o644): FileNode {
  return { kind: 'file', ownership: ownedByRoot(mode), content: { bytes: Buffer.from(content) } };
}

function filesOf({ page = 'one', programMode = 0o755, libraryBytes = 2.2e6 } = {}) {
  const root = newDirectory();
  // Only above 2 MiB does mkfs.erofs have to copy the root's new inode to the old place.
  place(root, 'usr/lib/noise', fileOf(createHash('shake256', { outputLength: libraryBytes }).digest()));
  for (let index = 0; index < 60; index += 1)
    place(root, `usr/lib/deep/${index % 3}/file-${index}`, fileOf('text '.repeat(index * 7)));
  place(root, 'bin', { kind: 'link', ownership: ownedByRoot(0o777), target: 'usr/bin' });
  place(root, 'usr/bin/program', fileOf('program '.repeat(5000), programMode));
  const shared = fileOf('a file with two names');
  for (const name of ['usr/first', 'app/second']) place(root, `images/web/${name}`, shared);
  place(root, 'images/web/app/page', fileOf(page));
  place(root, 'usr/lib/empty', newDirectory(ownedByRoot(0o750)));
  place(root, 'etc/secret', fileOf('the-enrolment-secret', 0o600));
  return root;
}

async function build(cacheDirectory: string, files = filesOf()) {
  return await makeRootFileSystem({
    tools,
    files,
    reused: { cache: { directory: cacheDirectory }, layers },
    outputDirectory: newFolder(),
    uuid: '00112233-4455-8677-8899-aabbccddeeff',
    salt: '00'.repeat(32),
  });
}

function layerFiles(cacheDirectory: string): string[] {
  const directory = path.join(cacheDirectory, 'root-layers');
  return readdirSync(directory).map((name) => path.join(directory, name));
}

for (const libraryBytes of [2.2e6, 1000])
  t.test(`the layers give exactly the tree, with a library of ${libraryBytes} bytes`, async (t) => {
    const [files, output] = [filesOf({ libraryBytes }), path.join(newFolder(), 'files')];
    const { dataFile } = await build(newFolder(), files);
    await runTool(tools, 'fsck.erofs', [`--extract=${output}`, '--preserve-perms', dataFile]);
    t.equal(await digestOfTree(await readDirectory(output)), await digestOfTree(files));
  });

t.test('a build with a filled cache makes only the changed layers, and gives the same bytes', async (t) => {
  const cache = newFolder();
  await build(cache);
  for (const [change, newLayers] of [
    [{}, 0],
    [{ page: 'two' }, 1],
    [{ programMode: 0o700 }, 3],
  ] as const) {
    const before = layerFiles(cache).map((file) => statSync(file).ino);
    const [again, clean] = [await build(cache, filesOf(change)), await build(newFolder(), filesOf(change))];
    t.ok(readFileSync(again.dataFile).equals(readFileSync(clean.dataFile)), JSON.stringify(change));
    const added = layerFiles(cache).filter((file) => !before.includes(statSync(file).ino));
    t.equal(added.length, 2 * newLayers, 'each layer has two files');
  }
});

t.test('a damaged layer in the cache is made again', async (t) => {
  const [cache, files] = [newFolder(), filesOf({ libraryBytes: 100_000 })];
  const { rootHash } = await build(cache, files);
  const flip = (file: string, at: number): void => {
    const bytes = readFileSync(file);
    bytes[at]! ^= 1;
    writeFileSync(file, bytes);
  };
  const damages: Record<string, (file: string, sizeBytes: number) => void> = {
    empty: (file) => truncateSync(file, 0),
    half: (file, sizeBytes) => truncateSync(file, sizeBytes >> 1),
    zeros: (file, sizeBytes) => writeFileSync(file, Buffer.alloc(sizeBytes)),
    'a bit at the start': (file) => flip(file, 1),
    'a bit at the end': (file, sizeBytes) => flip(file, sizeBytes - 5),
    'another layer': (file) =>
      writeFileSync(file, readFileSync(layerFiles(cache).find((one) => one !== file)!)),
  };
  for (const [name, damage] of Object.entries(damages))
    for (const isChanges of [true, false]) {
      for (const file of layerFiles(cache))
        if (file.endsWith('.changed') === isChanges) damage(file, statSync(file).size);
      t.equal((await build(cache, files)).rootHash, rootHash, name);
    }
});

t.test('builds at the same time share a cache', async (t) => {
  const [cache, pages] = [newFolder(), ['one', 'two', 'one']];
  const hashesWith = (cacheOf: () => string) =>
    Promise.all(pages.map(async (page) => (await build(cacheOf(), filesOf({ page }))).rootHash));
  t.strictSame(await hashesWith(() => cache), await hashesWith(newFolder));
});

t.test('the cache lacks the files of the last layer', async (t) => {
  const cache = newFolder();
  const { dataFile } = await build(cache);
  const hasSecret = (file: string): boolean => readFileSync(file).includes('the-enrolment-secret');
  t.strictSame([dataFile, ...layerFiles(cache)].filter(hasSecret), [dataFile]);
});
