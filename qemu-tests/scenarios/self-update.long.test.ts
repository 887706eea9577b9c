/**
 * Three machines begin with the first released version, and are updated by disk. Then they run an
 * application, and update themselves from a web server.
 */
import path from 'node:path';
import t, { type Test } from 'tap';
import { waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { makeUpdateDisk } from '../../image/local/qemu/lab/update-disk.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import { requestPage } from '../../runtime/testing/page-load.ts';
import { readBuildReport } from '../trivet-command.ts';
import { AvailabilityWatch } from './testing/availability-watch.ts';
import { startWrites } from './testing/numbered-writes.ts';
import { hasReleasedImage, needsReleasedImage, unpackReleasedImage } from './testing/released-image.ts';
import { RetryingClient } from './testing/retrying-client.ts';
import { formingLimitSeconds, stageDirectory } from './testing/stage.ts';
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
// Without a plan, tap would end this file and switch the machines off during the steps between two tests.
t.plan(2);

const requestLimitMilliseconds = 5_000;

const directory = stageDirectory(t);
const source = await openUpdateSource(t, directory);
const one = await source.prepare(recipe, '1');
const two = await source.prepare(recipe, '2');
const image = hasReleasedImage ? unpackReleasedImage(directory) : openImage(one.imageFile);
const booted = await startSite(t, image, source);
const { machines, note } = booted;

await t.test(
  'the released machines are updated by disk, one after the other',
  needsReleasedImage,
  async (t) => {
    const built = path.dirname(one.imageFile);
    const writes = startWrites(machines, 'disk');
    t.teardown(() => writes.stop());
    for (const machine of machines) {
      const disk = path.join(directory, `${machine.name}-update.raw`);
      await makeUpdateDisk(path.join(built, readBuildReport(built).files.update), disk);
      await machine.powerOff();
      await machine.powerOn({ extraDiskFiles: [disk] });
      const what = `${machine.name} runs the current version`;
      const options = { what, limitSeconds: 3_600, pauseMilliseconds: 5_000, report: () => machine.report() };
      await waitUntil(options, async () => {
        const { version, state } = (await machine.request('update.status')) as SystemStatus;
        return version === '1' && state === 'good' ? true : null;
      });
      await waitForHa(machines, { limitSeconds: formingLimitSeconds });
      note(t as Test, what);
    }
    await expectWrites(t as Test, booted, 'disk', await writes.stop());
  },
);

const site = await servePage(booted);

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
