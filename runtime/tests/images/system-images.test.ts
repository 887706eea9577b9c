/** Tests the copies of system images on nodes in this process, with the real helper and containerd. */

import { execFileSync, spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { linkJobs } from '../../../image/builder/native/testing/programs.ts';
import { realClock } from '../../base/clock.ts';
import { namesIn } from '../../base/files/optional-files.ts';
import { encodeEntry } from '../../base/formats/tar/entry.ts';
import { siteSource } from '../../components/images/pulls/site-source.ts';
import { Copies } from '../../components/images/store/keep-copies.ts';
import type { SiteImage } from '../../components/images/store/record.ts';
import { awaitedImages } from '../../components/images/system/awaited-images.ts';
import { Grace, graceMilliseconds } from '../../components/images/system/grace.ts';
import { keepBefore, systemCalls } from '../../components/images/system/requests.ts';
import { share } from '../../components/images/system/run-sharing.ts';
import { SystemImages } from '../../components/images/system/system-images.ts';
import { readWanted } from '../../components/images/system/wanted-images.ts';
import { openSites } from '../../components/images/testing/open-sites.ts';
import { trialLabel } from '../../components/manifest-labels.ts';
import { trialRef } from '../../components/manifests/state/verdicts.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import {
  readLog,
  startEngine,
  startPod,
  whyNoContainers,
} from '../../kubernetes/node/engine/testing/engine.ts';
import { writeImage } from '../../kubernetes/node/engine/testing/write-image.ts';
import { Images } from '../../kubernetes/node/images/provide-image.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(180_000);

t.test(
  'nodes keep the wanted images of other versions',
  { skip: whyNoContainers(), timeout: 180_000 },
  async (t) => {
    const { add, client, directory } = await openSites(t);
    const engine = await startEngine();
    t.teardown(() => engine.close());
    await linkJobs(directory);
    const helper = path.join(directory, 'helper.sock');
    const child = spawn(path.join(directory, 'helper'), ['--directory', directory, '--listen', helper]);
    t.teardown(() => child.kill());
    await until('the helper listens', () => existsSync(helper));
    const { socket } = engine.containerd;
    const root = path.join(engine.containerd.directory, 'data');
    const at = (folder: string) => path.join(directory, folder);
    const write = (folder: string, name: string) =>
      writeImage(at(folder), path.join(engine.images, 'busybox/rootfs/bin/busybox'), {
        name,
        version: `${name}\n`,
      });
    const open = (name: string, more = {}) => {
      const config = () =>
        ({ containers: { helper, images: at(name) }, cluster: { imageSharing: 'off' } }) as LiveConfig;
      const site = add(name, { config, ...more });
      const system = new SystemImages(site);
      Object.assign(site.calls, systemCalls(system));
      void new Copies(site, (copy) => system.lacks(copy)).run();
      return { ...site, system };
    };
    const [old, next, pulled] = ['trivet.local/web:1', 'trivet.local/web:2', 'x.test/base:1'];
    const alias = `x.test/base@sha256:${'a'.repeat(64)}`;
    write('new/web', next);
    write('new/base', pulled);
    const described = at('new/base/image.json');
    writeFileSync(
      described,
      JSON.stringify({ ...JSON.parse(readFileSync(described, 'utf8')), aliases: [alias] }),
    );
    write('new-earlier/web', old);
    write('new-earlier/unused', 'trivet.local/unused:1');
    write('old/web', old);
    const attributes = new Map([
      ['security.capability', Buffer.from('0100000200040000'.padEnd(40, '0'), 'hex')],
    ]);
    const input = encodeEntry(
      { name: 'a', kind: 'file', mode: 0o4710, userId: 5, groupId: 7, sizeBytes: 0, target: '', attributes },
      1000,
    );
    const tar = "tar --xattrs --xattrs-include='*'";
    const makeFiles = `mkdir -m 700 d; cd d; ${tar} -x; chown 3000000:7 .; ln a b; mkfifo -m 600 p
      ln -s ${'t'.repeat(200)} ${'l'.repeat(200)}; touch "$(printf '\\377')"`;
    execFileSync('sh', ['-ec', makeFiles], { cwd: at('new/web/rootfs'), input });
    const [updated, behind] = [open('new'), open('old', { engine: () => ({ socket, root }) })];
    const grace = new Grace();
    const round = async () =>
      share(updated, { wanted: await readWanted(client), grace, signal: updated.signal });
    const want = (...images: string[]) => {
      const ref = trialRef('test');
      const body = {
        kind: 'ConfigMap',
        apiVersion: 'v1',
        metadata: { name: ref.name, labels: { [trialLabel]: 'true' } },
        data: { images: images.join('\n') },
      };
      return client.patch(ref, { kind: 'apply', force: true, body });
    };
    const namesOf = (copies: readonly SiteImage[]) => copies.map(({ name }) => name).sort();

    const all = [old, next, pulled, alias, 'nginx'];
    await want(...all);
    t.strictSame(await awaitedImages(updated, [old, next, 'nginx']), [
      `The image ${next} has not reached old yet.`,
    ]);
    updated.state.freeBytes = 1e9;
    await round();
    t.match(updated.system.problems()[0], {
      code: 'SystemImageNotKept',
      advice: /data partition is too full/,
    });
    t.equal(updated.blobs.received('system'), null, 'a failed copy leaves nothing');
    updated.state.freeBytes = 9e9;
    await round();
    await until('all images have arrived', async () => (await awaitedImages(updated, all)).length === 0, 60);
    t.strictSame(updated.system.problems(), []);
    t.strictSame(namesOf(updated.kept.images()), [next, pulled, alias], 'only lacking images are copied');
    t.strictSame(await updated.catalog.readLoaded(), [], 'lists and backups do not see them');

    const pullImage = t.captureFn(() => Promise.reject(new Error('404 Not Found')));
    const source = siteSource(behind, behind.system);
    const pulls = {
      socket,
      directory: at('registries'),
      registries: () => [],
      logins: client,
      site: () => source,
    };
    const images = new Images({
      engine: { ...engine.client, pullImage },
      api: client,
      tell: () => {},
      clock: realClock,
      pulls,
    });
    const provide = (image: string, imagePullPolicy: 'Always' | 'Never') =>
      images.provide({}, { name: 'c', image, imagePullPolicy }, async () => {});
    await provide(next, 'Always');
    const describe = (folder: string) =>
      execFileSync(
        'sh',
        ['-ec', `cd ${folder}/d; stat -c '%N %f %u %g %h %Y' . *; ${tar} -c a | grep -a security.capability`],
        { encoding: 'latin1' },
      );
    t.equal(
      describe(`${root}/*overlayfs/snapshots/*/fs`),
      describe(at('new/web/rootfs')),
      'files keep their attributes',
    );
    await t.rejects(provide('trivet.local/typo:1', 'Always'), { message: /system does not have it/ });
    await t.rejects(provide('trivet.local/typo:1', 'Never'), { message: /policy of Never/ });
    const { id } = await provide(alias, 'Never');
    t.equal(pullImage.calls.length, 0, 'no registry was asked');
    t.equal((await provide(pulled, 'Always')).id, id, 'the copy serves if the registry lacks the image');
    t.equal(pullImage.calls.length, 1);
    const { log } = await startPod(engine, 'base', { image: id, command: ['/bin/cat', '/version'] });
    t.equal(await until('the container has run', () => readLog(log) || null), pulled);

    t.strictSame(await keepBefore(updated.system, 'overwrite'), []);
    rmSync(at('new-earlier'), { recursive: true });
    const restarted = new SystemImages(updated.restarted());
    t.has(await restarted.find(old), { name: old }, 'a wanted image outlasts its slot, and a restart');
    t.equal(await restarted.find('trivet.local/unused:1'), undefined);

    await want();
    await round();
    t.equal(behind.system.copies().length, 3, 'unwanted copies stay for a while');
    const isUnpacked = async (image: string) =>
      (await engine.client.imageStatus({ image: { image } })).image !== null;
    await until(
      'the copies are freed',
      async () => {
        updated.state.passed += graceMilliseconds;
        await round();
        return (
          [updated, behind].every(({ blobs }) => namesIn(blobs.directory).length === 0) &&
          !(await isUnpacked(next))
        );
      },
      60,
    );
    t.ok(await isUnpacked(id), 'the image of a container stays');
  },
);
