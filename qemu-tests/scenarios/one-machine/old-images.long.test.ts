/** A single machine takes two updates that lack its container images, and goes on running them. */
import path from 'node:path';
import t from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { waitForSystem } from '../../rollback/cell.ts';
import { readBuildReport, trivet } from '../../trivet-command.ts';
import { stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(7_200_000);
/** The longest wait covers a restart and the start of a pod. */
const limitSeconds = 1_200;
const imageOf = (version: number) => stageImage(`qemu-tests/scenarios/testing/tags-${version}.yaml`);
const eventually = <Result>(what: string, look: () => Promise<Result | null>) =>
  waitUntil({ what, limitSeconds, pauseMilliseconds: 3_000 }, look);

t.test('pods keep the images of version 1', async (t) => {
  const lab = stageLab(t, await imageOf(1), { memoryMebibytes: 768 });
  const forward = (await lab.addGateway(1)).forwards[0]!;
  const machine = await lab.addMachine({});
  await machine.powerOn();
  const keys = copyOperatorKey(lab.directory);
  const server = ['--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys];
  const kubeconfig = await eventually('the API answers', () =>
    writeKubeconfig(forward, path.join(lab.directory, 'kubeconfig'), keys),
  );
  const run = (line: string) => kubectl(kubeconfig, [...line.split(' '), '--request-timeout=60s']);
  const start = (name: string) =>
    eventually(`${name} is created`, () => run(`run ${name} --image=trivet.local/${name}:1`));
  const expectRun = async (name: string, restarts: number, title: string): Promise<void> => {
    const log = await eventually(title, async () => {
      const state = await run(`get pod ${name} -o jsonpath={..ready}{..restartCount}`);
      return (state === `true${restarts}` && (await run(`logs ${name}`))) || null;
    });
    t.equal(log.trim(), `version 1 of ${name}`, title);
  };
  const install = async (version: number): Promise<void> => {
    const out = path.dirname((await imageOf(version)).file);
    await trivet([
      'update',
      'install',
      path.join(out, readBuildReport(out).files.update),
      '--no-restart',
      ...server,
    ]);
  };
  const copied = () =>
    machine.console.lines.flatMap((line) => /system was copied.*trivet\.local\/(\w+)/.exec(line)?.[1] ?? []);

  await start('early');
  await expectRun('early', 0, 'version 1 runs a pod');
  await install(2);
  // Nothing is prepared for this pod, as when version 0.3.0 installs the update.
  await start('late');
  await expectRun('late', 0, 'a second pod starts after the installation');
  t.strictSame(copied(), ['early'], 'only the image in use was copied');
  await trivet(['reboot', '--force', ...server]);
  await expectRun('early', 1, 'version 2 runs the prepared copy');
  await expectRun('late', 1, 'version 2 reads the other slot');
  t.notMatch(machine.console.lines.join(), /was repaired/, 'the prepared files count as complete');
  t.has(await waitForSystem(machine, 'the version is good', ({ state }) => state === 'good'), {
    version: '2',
  });

  await run('create deployment idle --replicas=0 --image=trivet.local/rollback:1');
  await install(3);
  await start('rollback');
  await expectRun('rollback', 0, 'a wanted image outlasts its slot');
  t.strictSame(copied(), ['early', 'late', 'rollback'], 'each image was copied once');

  const damage = 'dd if=/dev/zero of=/host/trivet/verity-a bs=4096 seek=1 count=1 conv=fsync';
  const container = {
    name: 'dd',
    image: 'trivet.local/early:1',
    command: ['/usr/bin/busybox', ...damage.split(' ')],
    securityContext: { privileged: true },
    volumeMounts: [{ name: 'dev', mountPath: '/host' }],
  };
  const spec = { containers: [container], volumes: [{ name: 'dev', hostPath: { path: '/dev' } }] };
  await run(`run dd --image=${container.image} --restart=Never --overrides=${JSON.stringify({ spec })}`);
  await eventually(
    'the hash tree is damaged',
    async () => (await run('get pod dd')).includes('Completed') || null,
  );
  await start('damaged');
  t.match(
    await eventually(
      'the pod reports it',
      async () => (await run('get pod damaged -o jsonpath={..waiting.message}')) || null,
    ),
    /slot is damaged/,
  );
  await expectRun('late', 1, 'a damaged slot does not restart the machine');
});
