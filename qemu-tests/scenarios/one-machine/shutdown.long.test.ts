/** One machine shuts down while a pod that ignores SIGTERM writes to a replicated volume. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { configCredential } from '../../../image/local/qemu/machine/config-credential.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { greedyPod, smallClaim } from '../testing/greedy-pods.ts';
import { patiently } from '../testing/operated-site.ts';
import { shutdownFaults } from '../testing/shutdown-faults.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);
t.plan(2);
const lab = stageLab(t, await stageImage(aloneRecipe), { direct: true, memoryMebibytes: 768 });
const forward = (await lab.addGateway(1)).forwards[0]!;
const machine = await lab.addMachine({ firmwareStrings: configCredential('node: { containers: auto }') });
const kubeconfig = path.join(lab.directory, 'kubeconfig');
const run = (...words: string[]) => patiently(words.join(' '), () => kubectl(kubeconfig, words));
const inPod = (script: string) => run('exec', 'writer', '--', '/usr/bin/busybox', 'sh', '-c', script);

/** On SIGTERM, the pod runs the script /v/last-words, and goes on. It sees the machine's processes. */
function writeObjects(): string {
  const script = "trap '. /v/last-words' TERM; while :; do sleep 1; done";
  const pod = greedyPod('writer', script, { persistentVolumeClaim: { claimName: smallClaim.metadata.name } });
  const items = [
    { ...smallClaim, spec: { ...smallClaim.spec, storageClassName: 'replicated' } },
    {
      ...pod,
      spec: { ...pod.spec, restartPolicy: 'Always', terminationGracePeriodSeconds: 30, hostPID: true },
    },
  ];
  const file = path.join(lab.directory, 'objects.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  return file;
}

async function shutDown(t: Test, begin: () => Promise<unknown>): Promise<void> {
  const before = machine.console.lines.length;
  await begin();
  await patiently('the machine is off', async () => !machine.isRunning || null);
  t.strictSame(shutdownFaults(machine.console.lines.slice(before)), []);
}

await machine.powerOn();
await waitForCluster([machine], formingLimitSeconds);
await patiently('there is a kubeconfig', () =>
  writeKubeconfig(forward, kubeconfig, copyOperatorKey(lab.directory)),
);
await patiently('the addon runs', () => trivet(['enable', 'storage', '--socket', machine.adminSocket]));
await run('apply', '--validate=false', '-f', writeObjects());

await t.test('a slow card gets the writes that the pod has not synced', { timeout }, async (t) => {
  await inPod('echo "head -c 16000000 /dev/zero >/v/unsynced" >/v/last-words && sync');
  await machine.limitWrites(400_000);
  await shutDown(t, () => trivet(['shutdown', '--socket', machine.adminSocket]));
  await machine.powerOn();
  t.equal(Number(await inPod('cat /v/unsynced | wc -c')), 16_000_000);
});

await t.test('the volume is released although the agent dies', { timeout }, async (t) => {
  await inPod('echo "killall -9 trivet" >/v/last-words && sync');
  // The command would end the pod before the shutdown has begun.
  await shutDown(t, () => machine.powerOff());
});
