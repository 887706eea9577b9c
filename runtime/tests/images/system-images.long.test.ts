/** Local nodes with different versions of the system run each other's container images. */

import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { LocalNode } from '../../../image/local/up/local-node.ts';
import { upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { earlierImagesOf } from '../../kubernetes/node/engine/root-images.ts';
import { writeImage } from '../../kubernetes/node/engine/testing/write-image.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from '../integration/testing/released.ts';

t.setTimeout(900_000);

t.test('nodes run the images of other versions', { ...withNodes, timeout: 900_000 }, async (t) => {
  const { nodes, kubectl, paths } = await upCluster(t, 3);
  const [first, second, third] = nodes as [LocalNode, LocalNode, LocalNode];
  const run = (line: string) =>
    until(line, async () => [await kubectl(line.split(' '))], 120).then(([out]) => out!);
  /** Gives a node that is off a system with this image. The system before it becomes the other slot. */
  const install = ({ disk }: LocalNode, tag: string, version = tag): void => {
    const images = path.join(disk, 'images');
    mkdirSync(images, { recursive: true });
    rmSync(earlierImagesOf(images), { recursive: true, force: true });
    renameSync(images, earlierImagesOf(images));
    cpSync(path.join(paths.system, 'usr/lib/trivet/images/pause'), path.join(images, 'pause'), {
      recursive: true,
    });
    const config = {
      Cmd: ['/bin/sh', '-c', 'cat /version >>/out/$HOSTNAME; exec sleep 9999'],
      Env: ['PATH=/bin'],
    };
    writeImage(path.join(images, 'web'), path.join(paths.system, 'usr/bin/busybox'), {
      name: `trivet.local/web:${tag}`,
      config,
      version,
    });
    const file = path.join(disk, 'trivet.json');
    const settings = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(
      file,
      JSON.stringify({ ...settings, containers: { ...settings.containers, images: '/var/images' } }),
    );
  };
  const update = async (...words: Parameters<typeof install>): Promise<void> => {
    await words[0].stop();
    install(...words);
    await words[0].start();
  };
  const start = (name: string, node: LocalNode, tag: string, imagePullPolicy = 'IfNotPresent') => {
    const containers = [
      {
        name,
        image: `trivet.local/web:${tag}`,
        imagePullPolicy,
        volumeMounts: [{ name: 'out', mountPath: '/out' }],
      },
    ];
    const spec = {
      nodeName: node.name,
      containers,
      volumes: [{ name: 'out', hostPath: { path: '/var/tmp' } }],
    };
    const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
    return until(`${name} is created`, () => kubectl(['apply', '-f', '-'], pod), 120);
  };
  const expectStarts = async (name: string, { disk }: LocalNode, versions: string, title: string) => {
    const read = () => readFileSync(path.join(disk, 'tmp', name), 'utf8');
    await until(title, async () => read().length >= versions.length, 180);
    t.equal(read(), versions, title);
  };
  const records = () =>
    run('-n kube-system get configmaps -l trivet/image=system -o jsonpath={..data.image}');

  await update(first, '1');
  await start('old', first, '1');
  await start('moved', second, '1', 'Never');
  await start('typo', second, 'typo');
  await expectStarts('moved', second, '1', 'a node gets the image that only another machine has');
  t.match(await run('get pod typo -o jsonpath={..waiting.message}'), /system does not have it, and no other/);
  await expectStarts('old', first, '1', 'a node runs its own image');

  await Promise.all(nodes.map((node) => node.stop()));
  for (const name of ['site-images', 'site-images.json', 'system-images.json'])
    rmSync(path.join(first.disk, 'lib/trivet', name), { recursive: true });
  await update(first, '2', 'x');
  await expectStarts('old', first, '11', 'the other slot serves without a quorum, and without preparation');
  await Promise.all([second.start(), third.start()]);

  await start('bad', second, '2', 'Always');
  await expectStarts('bad', second, 'x', 'the new tag reaches an old machine');
  const before = await records();
  await update(first, '2');
  await expectStarts('old', first, '111', 'the image outlasts its slot');
  await until('the record follows the repaired version', async () => (await records()) !== before, 120);
  await start('repaired', second, '2');
  await expectStarts('repaired', second, '2', 'a tag gets the content of the repaired version');

  const program = unpackReleasedProgram(t, 'a579bec', third.disk);
  if (program === null) return;
  await third.killProgram('agent');
  await Promise.all([update(first, '3'), update(second, '3')]);
  await start('new', first, '3');
  await expectStarts('new', first, '3', 'the other machines have version 3');
  await run('create deployment probe --replicas=0 --image=trivet.local/web:3');
  // Version 0.5.0 must not take over the controllers.
  await until('the controllers run', () => run('get replicasets -o name').then(Boolean), 120);
  third.host.spawn(`/var/${path.basename(program)}`, ['agent', '--config', '/var/trivet.json'], 'ignore');
  await until(
    'the released version runs',
    async () => (await run('get nodes')).includes('trivet.0.5.0'),
    120,
  );
  await start('released', third, '3');
  await expectStarts('released', third, '3', 'version 0.5.0 runs the copy too');
});
