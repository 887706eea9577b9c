import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { openFetcher } from './testing/fetching.ts';
import { type Files, mapOf, openSourceServer, run } from './testing/source-server.ts';

t.setTimeout(200_000);

const { root, origin, publish, makeRepository } = await openSourceServer(t);
const fetchPinned = (files: Files) => openFetcher()(publish('pinned', files));
const fetchFile = (name: string) =>
  openFetcher()({ archive: `${origin}/${name}`, sha256: run(root, 'sha256sum', name).slice(0, 64) });

t.test('an archive above a limit is refused', async (t) => {
  writeFileSync(path.join(root, 'bomb'), gzipSync(Buffer.alloc(33 * 2 ** 20), { level: 1 }));
  t.match(await fetchFile('bomb'), /unpacked files are larger than 32 MiB/);
  writeFileSync(path.join(root, 'empty'), '');
  run(root, 'tar', '-czf', 'many', ...Array<string>(10_001).fill('empty'));
  t.match(await fetchFile('many'), /more than 10,000 files/);
  t.match(await fetchPinned({ 'a.yaml': '#'.repeat(4 * 2 ** 20 + 1) }), /manifests are larger than 4 MiB/);
  const maps = Array.from({ length: 2_001 }, (_, index) => mapOf(`m${index}`));
  t.match(await fetchPinned({ 'a.yaml': maps.join('---\n') }), /more than 2,000 objects/);
  const random = mapOf('a', randomBytes(1_000_000).toString('base64'));
  t.match(await fetchPinned({ 'a.yaml': random }), /larger than 1 MB when compressed/);
});

t.test('a commit above a limit, or with a submodule, is refused', async (t) => {
  const { url, commit, git } = makeRepository('large');
  const fetchHead = () => openFetcher()({ git: url, commit: git('rev-parse', 'HEAD') });
  const first = commit({ 'a.yaml': mapOf('a') });
  git('update-index', '--add', '--cacheinfo', `160000,${first},module`);
  git('commit', '--message=module');
  t.match(await fetchHead(), /module is a submodule/);
  // Each folder contains the folder of the next level twice, so a few objects stand for 16,384 files.
  for (let level = 0; level < 14; level += 1) {
    const tree = level === 0 ? first : git('write-tree');
    git('read-tree', '--empty');
    for (const name of ['a/', 'b/']) git('read-tree', `--prefix=${name}`, tree);
  }
  git('update-ref', 'HEAD', git('commit-tree', '-m', 'many', git('write-tree')));
  t.match(await fetchHead(), /more than 10,000 files/);
});
