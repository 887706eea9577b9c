import { chmodSync, symlinkSync } from 'node:fs';
import t from 'tap';
import { newDirectory, walk } from '../../base/file-tree/file-tree.ts';
import { openProject } from '../application/testing/open-project.ts';
import { placeFolder } from './read-folder.ts';

t.setTimeout(120_000);

t.test('a folder is added to an image, and pinned by its content', async (t) => {
  const { at, write, resolve } = openProject(t);
  write({ 'src/app/lib/a': '1', 'src/app/.git/config': '', 'bin/run': '' });
  symlinkSync('lib', at('src/app/link'));
  const root = newDirectory();
  for (const folder of ['src/app', 'bin']) await placeFolder(root, '/opt', at(folder));
  t.same(
    [...walk(root)].map(({ path, node }) => `${path} ${node.ownership.mode.toString(8)}`),
    ['opt 755', 'opt/lib 755', 'opt/lib/a 644', 'opt/link 777', 'opt/run 755'],
  );
  const read = (source: string) =>
    resolve(
      `images: [{ name: a, debian: [dash], command: [sh], folders: [{ path: /opt, source: ${source} }] }]`,
    );
  const { recipe, written } = await read('src/app');
  t.match(written.images, [{ folders: [{ source: /^app$/ }] }]);
  const pinned = `src/app, digest: "${recipe.images[0]?.folders?.[0]?.digest}"`;
  chmodSync(at('src/app/lib/a'), 0o600);
  await t.resolves(read(pinned));
  write({ 'src/app/lib/a': '2' });
  await t.rejects(read(pinned), /the folder src\/app has the digest/);
  await t.rejects(read('missing'), /missing cannot be read.*correct "source"/);
});
