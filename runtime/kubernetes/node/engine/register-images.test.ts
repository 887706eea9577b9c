import { lstatSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { registerImages } from './register-images.ts';
import { readRootImages } from './root-images.ts';
import { isExited, readLog, startEngine, startPod, whyNoContainers } from './testing/engine.ts';

t.test('containerd runs images of the root file system', { skip: whyNoContainers() }, async (t) => {
  const engine = await startEngine();
  t.teardown(() => engine.close());
  const { client, containerd, images } = engine;
  const register = async (): Promise<unknown> =>
    registerImages(containerd.socket, readRootImages(images).images);
  const name = 'trivet.local/app:1';
  const find = async () => (await client.imageStatus({ image: { image: name } })).image;
  /** Returns the IDs of the snapshots that are links. */
  const links = (): readonly string[] => {
    const snapshots = path.join(
      containerd.directory,
      'data/io.containerd.snapshotter.v1.overlayfs/snapshots',
    );
    return readdirSync(snapshots).filter((id) => lstatSync(path.join(snapshots, id, 'fs')).isSymbolicLink());
  };
  const run = async (pod: string, command: string): Promise<string> => {
    const { container, log } = await startPod(engine, pod, { image: name, command: ['sh', '-c', command] });
    await until('the container ends', () => isExited(engine, container), 10);
    return readLog(log);
  };

  t.test('registerImages changes nothing the second time', async (t) => {
    t.same(await register(), { changed: [], removed: [] });
    t.equal(links().length, 2);
  });

  t.test('a container writes to a layer of its own, not to the directory of the image', async (t) => {
    engine.writeImage('app', { name, version: 'one', config: { Env: ['PATH=/bin'], User: '7' } });
    t.same(await register(), { changed: [name], removed: [] });
    t.match(await find(), { repoTags: [name], pinned: true, uid: { value: 7 } });
    t.equal(await run('first', 'cat /version; echo; id -u'), 'one\n7');
  });

  t.test('registerImages replaces an image after a change of its files or its configuration', async (t) => {
    const { id } = (await find())!;
    engine.writeImage('app', { name, version: 'two', config: { Env: ['PATH=/bin'], User: '7' } });
    t.same(await register(), { changed: [name], removed: [] });
    const second = (await find())!;
    t.not(second.id, id);
    engine.writeImage('app', { name, version: 'two', config: { Env: ['PATH=/bin', 'A=b'] } });
    t.same(await register(), { changed: [name], removed: [] });
    t.not((await find())!.id, second.id);
    t.equal(await run('second', 'cat /version; echo; echo $A; echo new >/version'), 'two\nb');
    t.equal(readFileSync(path.join(images, 'app/rootfs/version'), 'utf8'), 'two');
  });

  t.test('a pulled image is found by the digest that it had in its registry', async (t) => {
    const file = path.join(images, 'app/image.json');
    const before = readFileSync(file, 'utf8');
    const digest = `sha256:${'ab'.repeat(32)}`;
    const alias = `docker.io/library/app@${digest}`;
    writeFileSync(file, JSON.stringify({ ...JSON.parse(before), aliases: [alias, alias] }));
    t.same(await register(), { changed: [alias], removed: [] });
    const { id } = (await find())!;
    for (const image of [alias, `app:2@${digest}`])
      t.match((await client.imageStatus({ image: { image } })).image, { id, pinned: true });
    writeFileSync(file, before);
    t.same(await register(), { changed: [], removed: [alias] });
  });

  t.test('images survive a restart of containerd', async (t) => {
    await containerd.kill();
    await containerd.start();
    t.same(await register(), { changed: [], removed: [] });
    t.equal(await run('third', 'cat /version; echo'), 'two');
  });

  t.test('registerImages corrects the link after the directory of an image was renamed', async (t) => {
    renameSync(path.join(images, 'app'), path.join(images, 'renamed'));
    t.same(await register(), { changed: [], removed: [] });
    t.equal(await run('fourth', 'cat /version; echo'), 'two');
  });

  t.test(
    'registerImages removes an image that is no longer in the root file system, and its links',
    async (t) => {
      for (const { id } of (await client.listPodSandbox({})).items) {
        await client.stopPodSandbox({ podSandboxId: id });
        await client.removePodSandbox({ podSandboxId: id });
      }
      rmSync(path.join(images, 'renamed'), { recursive: true });
      t.same(await register(), { changed: [], removed: [name] });
      t.equal(await find(), null);
      t.equal(links().length, 2, 'only the two other images have a snapshot');
      t.equal((await client.listImages({})).images.length, 2);
    },
  );
});
