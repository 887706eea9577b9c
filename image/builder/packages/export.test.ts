import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { digestOf } from '../containers/write-image.ts';
import { storeBlob } from '../registry/blob-store.ts';
import { importInputs } from './export.ts';
import { packageFile } from './fetch.ts';
import type { InputLock } from './lock.ts';
import { mockPackage } from './testing/mock-mirror.ts';

t.test('importInputs copies the packages, charts and layers of a lock file, and checks each', async (t) => {
  const root = t.testdir();
  const [folder, cache] = [{ directory: path.join(root, 'inputs') }, { directory: path.join(root, 'cache') }];
  mkdirSync(path.join(folder.directory, 'packages'), { recursive: true });
  const list = (name: string) => {
    writeFileSync(packageFile(folder, mockPackage(name)), name);
    return [mockPackage(name)];
  };
  const blob = async (text: string) => {
    const part = { digest: digestOf(text), size: text.length, mediaType: 'any' };
    await storeBlob(folder, part, [Buffer.from(text)]);
    return part;
  };
  const manifest = await blob(
    JSON.stringify({ schemaVersion: 2, config: await blob('{}'), layers: [await blob('layer')] }),
  );
  const index = await blob(
    JSON.stringify({
      schemaVersion: 2,
      manifests: [manifest, { ...manifest, digest: digestOf('other platform') }],
    }),
  );
  const lock: InputLock = {
    format: 1,
    image: { name: 'edge', version: '1', architecture: 'x86_64' },
    base: list('base'),
    extra: list('extra'),
    images: [{ name: 'web', packages: list('web') }],
    hosts: { arm64: { tools: list('tool'), compiler: list('compiler') } },
    libraries: list('library'),
    npm: [],
    kustomize: { packages: list('kustomize'), objects: [] },
    pulled: [{ name: 'shop', digest: index.digest }],
    nodePackages: [{ name: 'api', inputs: '', digest: (await blob('./')).digest }],
    charts: [{ name: 'chart', source: '', helm: '', objects: '', digest: (await blob('chart')).digest }],
  };
  const namesIn = ({ directory }: typeof cache) => readdirSync(directory, { recursive: true }).sort();
  const expected = namesIn(folder);
  list('of another image');
  await importInputs(lock, cache, folder.directory);
  t.strictSame(namesIn(cache), expected);
  const tool = mockPackage('tool');
  t.equal(readFileSync(packageFile(cache, tool), 'utf8'), 'tool');

  rmSync(packageFile(cache, tool));
  writeFileSync(packageFile(folder, tool), 'fool');
  await t.rejects(importInputs(lock, cache, folder.directory), /\(tool\) differs from the lock file/);
  t.notOk(existsSync(packageFile(cache, tool)));
  await t.rejects(importInputs(lock, cache, root), /no package of the lock file is there/);
});
