/** An installation of 0.4.0 takes a package, then good and bad updates. Its pods run through all of them. */
import { copyFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { personalDirectory } from '../../../runtime/cluster/operator/key-directories.ts';
import { unpackReleasedProgram } from '../../../runtime/tests/integration/testing/released.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { compareInventory, takeInventory } from '../testing/foreign-machine.ts';
import { patiently } from '../testing/operated-site.ts';
import { stageDirectory } from '../testing/stage.ts';
import { buildShop, hostOptions, startHost } from './host.ts';
import { systems } from './systems.ts';

t.setTimeout(hostOptions.timeout);

const secondPage = `images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files: [{ path: /var/www/cgi-bin/back, mode: "0755", content: "#!/usr/bin/busybox sh\\necho; echo new page" }]
`;

t.test('an installed machine updates itself, and falls back', hostOptions, async (t) => {
  const directory = stageDirectory(t);
  const released = unpackReleasedProgram(t, releasedCommits['0.5.0'], directory);
  if (released === null) return;
  await trivet(['binary', '--engine', '--out', directory]);
  const first = await buildShop(t, 'x86_64');
  const second = await buildShop(t, 'x86_64', 'version: "2"');
  // Another program has this port, so the agent cannot start.
  const bad = await buildShop(
    t,
    'x86_64',
    'version: "3"\nagent: { peers: { port: 8082 } }\nupdate: { healthSeconds: 20 }',
  );
  const fourth = await buildShop(t, 'x86_64', `version: "4"\n${secondPage}`);
  const [engine, key] = ['trivet-engine-x86_64.tar.gz', 'operator.pub'].map((name) =>
    path.join(directory, name),
  );
  copyFileSync(path.join(personalDirectory(), 'operator.pub'), key!);
  const host = await startHost(t, systems.plain, [
    released,
    engine!,
    key!,
    first.run,
    bad.run,
    fourth.update,
  ]);
  const { run, untilPage, forward } = host;
  const keys = copyOperatorKey(host.directory);
  const operate = (...words: string[]) =>
    trivet([...words, '--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys]);
  const readVersion = async () =>
    JSON.parse(await run('trivet update status --json')) as Record<string, unknown>;
  const listPods = () =>
    run('pgrep -x pause; pgrep -f "httpd -f -p [8]080"; cat /proc/sys/kernel/random/boot_id');
  await run('busybox httpd -p 8082 -h /tmp >/dev/null 2>&1');
  await takeInventory(host.machine);

  const options = `--cluster shop --secret "the secret of these scenarios" --expect 1 --operator operator.pub`;
  await run(`./${path.basename(released)} install ${options} --engine *.tar.gz --timeout 900`);
  const kubeconfig = path.join(host.directory, 'kubeconfig');
  await patiently('there is a kubeconfig', () => writeKubeconfig(forward, kubeconfig, keys));
  await patiently(
    'a pod is created',
    () => kubectl(kubeconfig, ['run', 'guest', '--image=trivet.local/pause:1']),
    /serviceaccount|namespaces "default" not found|timeout|unable to handle/,
  );
  await kubectl(kubeconfig, ['wait', '--for=condition=Ready', 'pod/guest', '--timeout=900s']);
  const guest = (await run('pgrep -x pause')).trim().split('\n');

  t.match(await run('./*-1.run install --timeout 900'), /is a member of shop/);
  await untilPage();
  t.same(await readVersion().then(({ version, target }) => [version, target]), ['1', 'linux']);
  const pods = await listPods();
  t.ok(
    guest.every((id) => pods.split('\n').includes(id)),
    'the pod of 0.5.0 has not restarted',
  );
  await t.rejects(operate('reboot'), { message: /only on a machine with an image/ });
  const readAgent = () => run('systemctl show --property=MainPID trivet');
  const agent = await readAgent();
  await run('./*-1.run install');
  t.equal(await readAgent(), agent, 'a repeated installation restarts nothing');

  await operate('update', 'install', second.update, '--all');
  t.has(await readVersion(), { version: '2', state: 'good', other: { version: '1', state: 'good' } });
  t.equal(await listPods(), pods, 'the pods have run through the rollout');
  t.notMatch(await run('journalctl -u trivet'), /cannot copy/, 'the site keeps the images of version 1');

  await t.rejects(run('./*-3.run install --timeout 900'), {
    message: /Version 3 has failed its trial, so version 2 runs again.*did not become healthy/,
  });
  await untilPage();
  t.has(await readVersion(), { version: '2', state: 'good', other: { version: '3', state: 'failed' } });
  t.equal(await listPods(), pods, 'the pods have outlasted the files of version 1');
  t.equal(await run('ls /usr/local/lib/trivet/versions | wc -l'), '2\n');

  await patiently(
    'version 4 is installed',
    () => run('trivet update install *-4.update --force && sync'),
    /closed/,
  );
  await waitUntil({ what: 'version 4 is on trial', limitSeconds: 600 }, async () =>
    (await run('systemctl is-active trivet-health || true')) === 'activating\n' ? true : null,
  );
  await host.machine.cutPower();
  await host.machine.powerOn();
  await untilPage('new page');
  await patiently('version 4 is good', async () => ((await readVersion()).state === 'good' ? true : null));
  t.has(await readVersion(), { version: '4' }, 'a power cut costs only one try');

  await run('trivet uninstall --delete-data');
  t.notMatch(await compareInventory(host.machine), /trivet|cni|containerd|pod/);
});
