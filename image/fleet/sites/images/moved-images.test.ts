import t from 'tap';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import { partBytes } from '../../../../runtime/components/fleet/format/images.ts';
import { addImage, writeIndex } from '../../../builder/containers/testing/write-layout.ts';
import { openTeam } from '../keys/testing/test-team.ts';
import { addImages } from './add-images.ts';

t.setTimeout(300_000);

t.test('a move does not end while only the old bucket has an image', async (t) => {
  const { owner, cluster, server, at } = await openTeam(t);
  const [sites, next, layout] = [
    ['oslo', 'rome'].map((name) => cluster(name)),
    await servePuts(t),
    at('layout'),
  ];
  writeIndex(layout, [addImage(layout, [{ tar: Buffer.alloc(partBytes + 1) }], { architecture: 'amd64' })]);
  await addImages(await owner.access(), layout, {
    name: 'till:1',
    force: false,
    platforms: [],
    onProgress: () => {},
  });
  await owner.send('configuration', 5);
  for (const site of sites) await site.run();
  await owner.run('rotate bucket', { all: true, to: next.address, keepCredentials: true });
  for (const site of sites) await site.run();
  for (const copied of [/^images.*0$/, /^images/]) {
    t.match(await owner.run('keys sync'), /Keep http.*till:1/s);
    for (const [path, file] of server.files) if (copied.test(path)) next.files.set(path, file);
  }
  t.match(await owner.run('keys sync'), /No site uses/);
});
