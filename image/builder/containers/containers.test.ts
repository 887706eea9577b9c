import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { architectureOf } from '../../base/architecture.ts';
import { applyArchive } from '../../base/file-tree/apply-archive.ts';
import {
  type DirectoryNode,
  lookUp,
  newDirectory,
  ownedByRoot,
  place,
} from '../../base/file-tree/file-tree.ts';
import { writeArchive } from '../../base/file-tree/write-archive.ts';
import { sha256OfFile } from '../disk/write-disk.ts';
import type { Package } from '../packages/package.ts';
import type { RecipeImage } from '../recipe/images-schema.ts';
import { archiveDigest } from './archive-digest.ts';
import { makeImages, placeDescriptions } from './make-images.ts';
import { elfFor } from './testing/own-images.ts';
import { digestOf, imageFiles } from './write-image.ts';

const architecture = architectureOf('x86_64');
const sourceDateEpoch = 1_767_225_600;

/** Makes the images with an empty cache. Returns the directories of all images except the built-in one. */
async function make(
  t: Test,
  images: readonly RecipeImage[],
  directory: string,
  packages: Readonly<Record<string, string>> = {},
): Promise<readonly string[]> {
  const program = path.join(directory, 'program');
  writeFileSync(program, 'a program');
  const made = await makeImages({
    images,
    packages: images.map(({ name }) => {
      const items = Object.keys(packages).map((item) => ({ name: item, sha256: item }) as Package);
      return { name, packages: items };
    }),
    packageFile: ({ name }) => packages[name]!,
    pause: program,
    recipeDirectory: directory,
    architecture,
    sourceDateEpoch,
    cache: { directory: path.join(directory, `cache-${t.name.length}`) },
  });
  t.equal(made[0]?.reference, 'trivet.local/pause:1');
  return made.slice(1).map((image) => image.directory);
}

function readImage(directory: string): { readonly root: DirectoryNode; readonly config: unknown } {
  const root = newDirectory();
  applyArchive(root, path.join(directory, imageFiles.layer), { keepsDirectoryLinks: false });
  return { root, config: JSON.parse(readFileSync(path.join(directory, imageFiles.config), 'utf8')) };
}

/** Writes a container image in the OCI layout, and returns the path of a tar archive with its files. */
function writeLayout(directory: string, layers: readonly Buffer[], more: object = {}): string {
  const blobs = path.join(directory, 'layout/blobs/sha256');
  mkdirSync(blobs, { recursive: true });
  const add = (content: Buffer | object): { digest: string; size: number } => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
    writeFileSync(path.join(blobs, digestOf(bytes).slice(7)), bytes);
    return { digest: digestOf(bytes), size: bytes.length };
  };
  const config = { os: 'linux', architecture: 'amd64', config: { Cmd: ['/bin/shop'], User: '7' }, ...more };
  const manifest = add({
    schemaVersion: 2,
    config: add({ rootfs: { diff_ids: layers.map(digestOf) }, ...config }),
    layers: layers.map(add),
  });
  const platform = { os: 'linux', architecture: 'amd64' };
  const index = add({ schemaVersion: 2, manifests: [{ ...manifest, platform }] });
  writeFileSync(path.join(directory, 'layout/index.json'), JSON.stringify({ manifests: [index] }));
  execFileSync('tar', ['-C', path.join(directory, 'layout'), '-cf', path.join(directory, 'shop.tar'), '.']);
  return path.join(directory, 'shop.tar');
}

async function layerOf(directory: string, names: readonly string[]): Promise<Buffer> {
  const root = newDirectory();
  for (const name of names) {
    const ownership = { ...ownedByRoot(0o640), userId: 999 };
    place(root, name, { kind: 'file', ownership, content: { bytes: Buffer.from(name) } });
  }
  await writeArchive(root, path.join(directory, 'layer.tar'), 0);
  return readFileSync(path.join(directory, 'layer.tar'));
}

t.test('makeImages makes an image from Debian packages, with correct digests', async (t) => {
  const directory = t.testdir({
    package: {
      DEBIAN: { control: 'Package: web\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: b\n' },
      lib: { 'web.so': 'library' },
      usr: {
        bin: { web: elfFor('x86_64') },
        share: { doc: { web: { copyright: 'c', changelog: 'd' } }, man: { a: 'e' } },
      },
    },
  });
  chmodSync(path.join(directory, 'package/usr/bin/web'), 0o755);
  const file = path.join(directory, 'web.deb');
  execFileSync('dpkg-deb', ['--root-owner-group', '--build', path.join(directory, 'package'), file]);
  const image: RecipeImage = {
    name: 'web',
    reference: 'trivet.local/web:1',
    debian: ['web'],
    command: ['/usr/bin/web', '-f'],
    environment: { PORT: '80' },
    files: [{ path: '/var/www/index.html', content: 'hello', mode: '0640' }],
  };
  const [made = ''] = await make(t, [image], directory, { web: file });
  const { root, config } = readImage(made);
  for (const name of ['usr/lib/web.so', 'usr/bin/web', 'usr/share/doc/web/copyright', 'etc/passwd'])
    t.equal(lookUp(root, name)?.kind, 'file', name);
  t.match(lookUp(root, 'lib'), { kind: 'link', target: 'usr/lib' });
  t.match(lookUp(root, 'var/www/index.html'), { ownership: { mode: 0o640 } });
  for (const name of ['usr/share/man', 'usr/share/doc/web/changelog'])
    t.equal(lookUp(root, name), undefined, name);
  t.match(config, {
    architecture: 'amd64',
    config: { Entrypoint: ['/usr/bin/web', '-f'], Env: [/^PATH=/, 'PORT=80'] },
  });
  const tree = path.join(directory, 'tree');
  await placeDescriptions(tree, [{ name: 'web', reference: '', directory: made, description: '' }]);
  const read = (name: string): Buffer => readFileSync(path.join(tree, 'usr/lib/trivet/images/web', name));
  const description = JSON.parse(read('image.json').toString());
  const diffId = `sha256:${await sha256OfFile(path.join(made, imageFiles.layer))}`;
  t.same(description, {
    format: 1,
    reference: 'trivet.local/web:1',
    digest: digestOf(read('manifest.json')),
    configDigest: digestOf(read('config.json')),
    diffId,
  });
  t.match(config, { rootfs: { diff_ids: [diffId] } });
  t.match(JSON.parse(read('manifest.json').toString()), {
    config: { digest: description.configDigest },
    layers: [{ digest: diffId }],
  });
});

t.test('makeImages merges the layers of an OCI archive, and keeps owners and settings', async (t) => {
  const directory = t.testdir({});
  const first = await layerOf(directory, ['bin/shop', 'old']);
  const second = await layerOf(directory, ['.wh.old', 'data/new']);
  const last = await layerOf(directory, ['last']);
  const rootfs = { diff_ids: [first, second, last].map(digestOf) };
  writeLayout(directory, [gzipSync(first), zstdCompressSync(second), last], { rootfs });
  const images = ['shop.tar', 'layout'].map((archive, index): RecipeImage => {
    return { name: `shop${index}`, reference: 'registry.example.com/shop:2.1', archive };
  });
  const [fromArchive = '', fromDirectory = ''] = await make(t, images, directory);
  const { root, config } = readImage(fromArchive);
  t.same([...root.entries.keys()], ['bin', 'data', 'last']);
  t.match(lookUp(root, 'bin/shop'), { ownership: { mode: 0o640, userId: 999 } });
  t.has(config, { config: { Cmd: ['/bin/shop'], User: '7' } });
  t.same(readImage(fromDirectory).config, config, 'a directory gives the same image');
});

t.test('makeImages says what is wrong with an archive', async (t) => {
  const directory = t.testdir({ 'text.tar': 'x'.repeat(600), 'docker.tar': '' });
  const archive = (name: string): RecipeImage[] => [{ name: 'shop', reference: 'a.b/c:1', archive: name }];
  const refuses = (name: string, message: RegExp): unknown =>
    t.rejects(make(t, archive(name), directory), { code: 'recipe', message });
  await refuses('missing.tar', /images: the archive .*missing\.tar cannot be used: there is no such file/);
  await refuses('text.tar', /must be a tar archive/);
  await refuses('docker.tar', /not a container image.*docker save/);
  writeLayout(directory, [], { architecture: 'arm64' });
  await refuses('shop.tar', /its image is for linux\/arm64, not for linux\/amd64/);
  const file = writeLayout(directory, [Buffer.from('a layer')]);
  t.match(await archiveDigest(file), /^sha256:[0-9a-f]{64}$/);
  const damaged = readFileSync(file);
  damaged.write('b', damaged.indexOf('a layer'));
  writeFileSync(file, damaged);
  await refuses('shop.tar', /is damaged: its digest differs/);
});
