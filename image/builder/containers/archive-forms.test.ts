/** Gives one image in many forms to the builder and to `trivet image load`, which share their reader. */
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { readImages } from '../../../runtime/cli/image/archive-images.ts';
import { architectureOf } from '../../base/architecture.ts';
import { walk } from '../../base/file-tree/file-tree.ts';
import { archiveDigest } from './archive-digest.ts';
import { readArchiveImage } from './archive-image.ts';
import { addImage, tarOf, writeIndex } from './testing/write-layout.ts';
import { digestOf } from './write-image.ts';

const layer = tarOf([{ name: 'holes', content: Buffer.alloc(600_000) }, 'last']);
const shop = { Config: 'shop.json', RepoTags: ['shop:1', 'shop:2'], Layers: ['a/layer', 'b/layer'] };
/** Released versions compute these digests. Builds and clusters have stored them. */
const released = {
  built: 'sha256:d3e558e271177633606b43dc2ab02bf3153630ceaa20867947897a7a99e165dc',
  builtFromTwo: 'sha256:033fba1ccd911edfddec5f4505817ab3674a3361d5b6e28bff8306bdf1e9641d',
  loaded: 'sha256:19567e8435bc3b12bacec0157294e7003ac7730b957f97fce815d33c032e5b83',
};

/**
 * Writes the files of an old `docker save`. The script turns them into `../image`, whose path is returned.
 */
function save(t: Test, script: string, images: readonly object[] = [shop]): string {
  const configOf = (architecture: string, layers: readonly Buffer[]) =>
    JSON.stringify({ os: 'linux', architecture, rootfs: { diff_ids: layers.map(digestOf) } });
  const directory = t.testdir({
    saved: {
      'manifest.json': JSON.stringify(images),
      'shop.json': configOf('amd64', [layer, layer]),
      'empty.json': configOf('arm64', []),
      a: { layer },
      b: { layer },
    },
  });
  execFileSync('sh', ['-ec', script], { cwd: path.join(directory, 'saved') });
  return path.join(directory, 'image');
}

async function load(file: string): Promise<readonly string[]> {
  await using stack = new AsyncDisposableStack();
  return (await readImages(file, stack)).map(({ manifests }) => manifests[0]!);
}

const pack = 'tar -cf ../image --sort=name --mtime=@0 .';
const forms = {
  'a directory': 'cp -r . ../image',
  'a plain archive': pack,
  gzip: `${pack} -z`,
  xz: `${pack} -J`,
  'a link to a layer': `ln -sf ../a/layer b/layer; ${pack}`,
  'a hard link': `ln -f a/layer b/layer; ${pack}`,
  'a link to a directory': `rm -r b; ln -s a b; ${pack}`,
  'a sparse layer': `cp --sparse=always a/layer b/layer; ${pack} -S --format=pax`,
  'a damaged index beside the old list': `echo no >index.json; ${pack}`,
};

for (const [form, script] of Object.entries(forms))
  t.test(`both read ${form}, with the released digests`, async (t) => {
    const file = save(t, script);
    t.equal(await archiveDigest(file), released.built);
    t.strictSame(await load(file), [released.loaded, released.loaded]);
    const architecture = architectureOf('x86_64');
    const { root } = await readArchiveImage({ file, architecture, workDirectory: path.dirname(file) });
    t.strictSame(
      [...walk(root)].map((one) => one.path),
      ['holes', 'last'],
    );
  });

t.test('both read two images, of which one has no layers', async (t) => {
  const file = save(t, pack, [shop, { Config: 'empty.json', RepoTags: ['empty'], Layers: null }]);
  t.equal(await archiveDigest(file), released.builtFromTwo);
  t.equal((await load(file)).length, 3);
});

const refusals = {
  'a circle of links': [`ln -sf layer b/layer; ${pack}`, /b.layer is missing/],
  'a link out of the archive': [`ln -sf "$PWD/a/layer" b/layer; ${pack}`, /b.layer is missing/],
  'a damaged list': [`echo [1] >manifest.json; ${pack}`, /manifest.json is damaged/],
  'a huge list': ['truncate -s 17M manifest.json; cp -r . ../image', /too long/],
} as const;

for (const [form, [script, message]] of Object.entries(refusals))
  t.test(`both refuse ${form}`, async (t) => {
    const file = save(t, script);
    await t.rejects(archiveDigest(file), { code: 'recipe', message });
    await t.rejects(load(file), { message });
  });

t.test('load leaves out a platform whose layers were never pulled', async (t) => {
  const directory = t.testdir();
  const blobFile = (bytes: Buffer): string =>
    path.join(directory, 'blobs', digestOf(bytes).replace(':', '/'));
  const manifests = ['amd64', 'arm64'].map((architecture) => ({
    ...addImage(directory, [{ tar: layer }, { tar: tarOf([architecture]) }], { architecture }),
    platform: { os: 'linux', architecture },
  }));
  const index = Buffer.from(JSON.stringify({ schemaVersion: 2, manifests }));
  writeFileSync(blobFile(index), index);
  writeIndex(directory, [{ digest: digestOf(index) }]);
  await using stack = new AsyncDisposableStack();

  rmSync(blobFile(tarOf(['amd64'])));
  const [image] = await readImages(directory, stack, 'shop:1');
  t.strictSame(image?.platforms, ['linux/arm64']);
  t.strictSame(image?.manifests, [digestOf(index), manifests[1]!.digest]);

  rmSync(blobFile(tarOf(['arm64'])));
  await t.rejects(readImages(directory, stack, 'shop:1'), /part sha256:\w+ is missing or damaged/);
});
