/**
 * Runs the nodes of `trivet up` on a stock Debian, with systemd, cgroups v2, crun and the kernel's WireGuard.
 * The machine that runs the tests may have none of these.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { checkout } from '../../../image/base/checkout.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { emulatedTiming } from '../../../image/local/qemu/machine/config-credential.ts';
import { prepareCluster } from '../../../image/local/up/prepare-cluster.ts';
import { addStockDebian, runIn, waitForShell } from '../testing/foreign-machine.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(7_200_000);

const lab = stageLab(t, await stageImage(aloneRecipe), { direct: true, memoryMebibytes: 2048 });
await lab.addGateway(1);

// Prepare the cluster here, because the machine reaches no Debian mirror.
const directory = path.join(lab.directory, 'cluster');
const recipeFile = path.join(lab.directory, 'shop.yaml');
const shop = path.join(checkout, 'image/local/up/testing/shop.yaml');
writeFileSync(recipeFile, `extends: ${shop}\nname: shop\nagent: { ${emulatedTiming} }\n`);
const { plan } = await prepareCluster({
  name: 'guest',
  directory,
  nodes: 2,
  recipeFile,
  isApiOnly: false,
  isOffline: true,
  ports: [{ protocol: 'tcp', address: '127.0.0.1', port: 8080, nodePort: 80 }],
});
writeFileSync(
  path.join(lab.directory, 'start.mjs'),
  `import { checkMachine } from './image/local/up/check-machine.ts';
import { startCluster } from './image/local/up/local-cluster.ts';
checkMachine('/mnt');
await startCluster(${JSON.stringify({ ...plan, directory: '/mnt/cluster' })});`,
);
const archive = path.join(lab.directory, 'up.tar.gz');
const sources = ['package.json', 'image', 'runtime'];
execFileSync('tar', [
  '-c',
  '-I',
  'gzip -1',
  '-f',
  archive,
  '--exclude=*.test.ts',
  '-C',
  lab.directory,
  'cluster',
  'start.mjs',
  '-C',
  checkout,
  ...sources,
]);

const debian = await addStockDebian(lab, [archive]);
await debian.powerOn();
await waitForShell(debian);
await runIn(debian, 'mount --mkdir -t tmpfs -o size=4G up /mnt && tar -xf ~root/files/up.tar.gz -C /mnt');
// The nodes take their options from this unit. As on an emulated appliance, they are faster without V8's JIT.
await runIn(debian, "sed -i 's/--expose-gc/& --jitless/' /mnt/image/builder/units/system/trivet.service");

await t.test('a pod serves its page, and the nodes end with their process', async (t) => {
  await runIn(
    debian,
    'setsid /mnt/cluster/system/usr/bin/node /mnt/start.mjs >/mnt/cluster/logs/start.log 2>&1 </dev/null & echo $! >/mnt/pid',
  );
  const get = `python3 -c "import urllib.request as r; print(r.urlopen('http://127.0.0.1:8080').read().decode())"`;
  const page = await waitUntil(
    { what: 'the page is served, or the start has failed', limitSeconds: 3 * formingLimitSeconds },
    () => runIn(debian, `sleep 10; ${get} 2>/dev/null || grep . /mnt/cluster/logs/start.log`),
  ).catch(() => runIn(debian, 'tail -n 5 /mnt/cluster/logs/*'));
  t.equal(page.trim(), 'open');
  t.match(await runIn(debian, 'cat /sys/fs/cgroup/trivet-guest-node-2-*/kubepods/memory.max'), /^\d+/);
  await runIn(debian, 'kill -KILL $(cat /mnt/pid)');
  await t.resolves(
    waitUntil({ what: 'the cgroups are removed', limitSeconds: 120 }, () =>
      runIn(debian, '! ls -d /sys/fs/cgroup/trivet-* && echo gone'),
    ),
  );
});
