import t, { type Test } from 'tap';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import { requestPage } from '../../runtime/testing/page-load.ts';
import { AvailabilityWatch } from './testing/availability-watch.ts';
import { startWrites } from './testing/numbered-writes.ts';
import { RetryingClient } from './testing/retrying-client.ts';
import { stageDirectory } from './testing/stage.ts';
import { openUpdateSource } from './testing/update-source.ts';
import {
  expectVersion,
  expectWrites,
  follow,
  hasEnded,
  recipe,
  servePage,
  startSite,
} from './testing/updating-site.ts';

t.setTimeout(14_400_000);

const requestLimitMilliseconds = 5_000;

const directory = stageDirectory(t);
const source = await openUpdateSource(t, directory);
const one = await source.prepare(recipe, '1');
const two = await source.prepare(recipe, '2');
const site = await servePage(await startSite(t, openImage(one.imageFile), source));
const { machines, note } = site;

await t.test('the cluster updates itself, and every request succeeds by the second attempt', async (t) => {
  two.release();
  await follow(t as Test, site, ({ text }) => text.includes('installs version 2'));
  const availability = new AvailabilityWatch(machines);
  const writes = startWrites(machines, 'two');
  const visitors = new RetryingClient(site.pages.length, 700, async (index) => {
    return (await requestPage({ port: site.pages[index]?.port ?? 0 }, requestLimitMilliseconds)) !== null;
  });
  t.teardown(() => Promise.all([availability.stop(), writes.stop(), visitors.stop()]));
  await follow(t as Test, site, hasEnded('2'));
  const [written, visited] = await Promise.all([writes.stop(), visitors.stop()]);
  await expectWrites(t as Test, site, 'two', written);
  note(t as Test, `high availability was missing for ${availability.stop().join(', ')} s`);
  note(
    t as Test,
    `${visited.acknowledged.length} pages were shown, ${visited.repeated} at the second attempt`,
  );
  t.same([...written.failures, ...visited.failures], [], 'no request failed twice');
  const downloads = [...source.downloadedBytes];
  note(t as Test, `downloaded: ${JSON.stringify(downloads)}`);
  const files = downloads.filter(([file]) => file.startsWith('/files/'));
  t.same(files, [[files[0]?.[0], source.sizeOf(files[0]?.[0] ?? '')]], 'the site downloads one file, once');
  t.match(files[0]?.[0], /\.patch$/);
  await expectVersion(t as Test, site, '2');
});
