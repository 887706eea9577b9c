import { rmSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { startEngine, whyNoContainers } from './engine/testing/engine.ts';
import { tryContainer } from './try-container.ts';

t.setTimeout(600_000);

t.test(
  'tryContainer tells whether containers start, and leaves nothing',
  { skip: whyNoContainers() },
  async (t) => {
    const { client, images, close } = await startEngine();
    t.teardown(close);
    t.equal(await tryContainer(client, true), '');
    t.equal(await tryContainer(client, false), '');
    rmSync(path.join(images, 'pause/rootfs/bin/busybox'));
    t.match(await tryContainer(client, true), /sleep/);
    t.strictSame((await client.listPodSandbox({})).items, []);
  },
);
