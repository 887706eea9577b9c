/** Sends 20,000 short connections through a Service of a machine with 512 MiB. They stay inside of it. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { readStatus, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { configCredential } from '../../../image/local/qemu/machine/config-credential.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { greedyPod, webPage } from '../testing/greedy-pods.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(3_600_000);
const lab = stageLab(t, await stageImage(aloneRecipe), { direct: true, memoryMebibytes: 512 });
const forward = (await lab.addGateway(1)).forwards[0]!;
const machine = await lab.addMachine({ firmwareStrings: configCredential('node: { containers: auto }') });
const kubeconfig = path.join(lab.directory, 'kubeconfig');
const keys = copyOperatorKey(lab.directory);

const connections = 20_000;
/** The limit that the kernel chooses for 512 MiB. */
const kernelLimit = 4_096;
const settings = '/proc/sys/net/netfilter/nf_conntrack';

const run = (...words: string[]) => kubectl(kubeconfig, words);
const onMachine = (script: string) => run('exec', 'meter', '--', '/usr/bin/busybox', 'sh', '-c', script);
const countDropMessages = async () => (await onMachine('dmesg')).match(/table full/g)?.length ?? 0;
const readWarnings = async () => (await readStatus(machine)).warnings.join('\n');

function untilMatch(read: () => Promise<string>, pattern: RegExp): Promise<RegExpExecArray> {
  const wait = { limitSeconds: formingLimitSeconds, pauseMilliseconds: 10_000 };
  return waitUntil({ what: `an answer matches ${pattern}`, ...wait }, async () => pattern.exec(await read()));
}

function apply(...items: readonly object[]): Promise<string> {
  const file = path.join(lab.directory, 'objects.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  return run('apply', '--validate=false', '-f', file);
}

/** One wget makes 500 connections, because an emulated processor starts programs slowly. */
const visits = `url=http://$WEB_SERVICE_HOST:8080/
  until wget -qO /dev/null $url; do sleep 1; done
  urls=$(yes $url | head -n 500) began=$(date +%s)
  answers=$(for i in $(seq ${connections / 500}); do wget -qO- $urls; done | grep -c hello)
  echo $answers answers in $(($(date +%s) - began)) seconds`;

const { spec, ...meter } = greedyPod('meter', `while :; do cat ${settings}_count; sleep 5; done`);
const containers = spec.containers.map((one) => ({ ...one, securityContext: { privileged: true } }));

await machine.powerOn();
await waitForCluster([machine], formingLimitSeconds);
await untilMatch(() => writeKubeconfig(forward, kubeconfig, keys), /kubeconfig/);
await untilMatch(
  () => apply(...webPage, { ...meter, spec: { ...spec, containers, hostNetwork: true } }),
  /./,
);
await untilMatch(() => run('logs', 'meter'), /\d/);

await t.test('the machine has the timeouts of kube-proxy', async (t) => {
  const values = await onMachine(
    `cat ${settings}_tcp_timeout_close_wait ${settings}_tcp_timeout_established`,
  );
  t.strictSame(values.trim().split('\n'), ['3600', '86400']);
  t.comment(await onMachine(`grep . ${settings}_max ${settings}_buckets; grep MemTotal /proc/meminfo`));
});

await t.test('the kernel drops none of the connections', async (t) => {
  await apply(greedyPod('client', visits));
  const [summary, answers] = await untilMatch(() => run('logs', 'client'), /(\d+) answers.*/);
  t.equal(Number(answers), connections, summary);
  const peak = Math.max(...(await run('logs', 'meter')).split('\n').map(Number));
  t.ok(peak > kernelLimit, `the table had ${peak} entries, which the kernel's own limit would not hold`);
  t.equal(await countDropMessages(), 0);
  t.notMatch(await readWarnings(), /nf_conntrack_max/);
  t.comment(await onMachine('cat /proc/net/stat/nf_conntrack; grep conntrack /proc/slabinfo; true'));
});

await t.test("with the kernel's own limit, the same load is dropped, and the status says so", async (t) => {
  await apply(greedyPod('second-client', visits));
  await onMachine(`echo ${kernelLimit} >${settings}_max`);
  t.comment((await untilMatch(readWarnings, /.*can track 4096 connections.*/))[0]);
  await untilMatch(async () => String(await countDropMessages()), /[1-9]/);
  t.pass('the kernel has logged drops');
});
