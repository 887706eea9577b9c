/** Sends 20,000 short connections through a Service of a machine with 512 MiB. They stay inside of it. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { architectureOf } from '../../../image/base/architecture.ts';
import { findToolchain } from '../../../image/builder/binary/static/toolchain.ts';
import { readStatus, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { configCredential } from '../../../image/local/qemu/machine/config-credential.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { greedyPod } from '../testing/greedy-pods.ts';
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
  return run('apply', '--server-side', '--validate=false', '-f', file);
}

async function compileProgram(): Promise<object> {
  const [source, file] = [
    path.join(import.meta.dirname, '../testing/guest/connections.c'),
    path.join(lab.directory, 'connections'),
  ];
  execFileSync((await findToolchain(architectureOf('x86_64'))).c, [
    '-Os',
    '-Wall',
    '-static',
    '-s',
    source,
    '-o',
    file,
  ]);
  const binaryData = { connections: gzipSync(readFileSync(file)).toString('base64') };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'program' }, binaryData };
}

function programPod(name: string, words = '') {
  const pod = greedyPod(name, `zcat </v/connections >/program; chmod +x /program; exec /program ${words}`, {
    configMap: { name: 'program' },
  });
  return { ...pod, metadata: { name, labels: { app: name } } };
}

const clusterIP = '10.96.0.80';
const visits = `${clusterIP} ${connections}`;
const server = [
  await compileProgram(),
  programPod('server'),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'server' },
    spec: { clusterIP, selector: { app: 'server' }, ports: [{ port: 8080 }] },
  },
];
const { spec, ...meter } = greedyPod('meter', `while :; do cat ${settings}_count; sleep 5; done`);
const containers = spec.containers.map((one) => ({ ...one, securityContext: { privileged: true } }));

await machine.powerOn();
await waitForCluster([machine], formingLimitSeconds);
await untilMatch(() => writeKubeconfig(forward, kubeconfig, keys), /kubeconfig/);
await untilMatch(() => apply(...server, { ...meter, spec: { ...spec, containers, hostNetwork: true } }), /./);
await untilMatch(() => run('logs', 'meter'), /\d/);

await t.test('the machine has the timeouts of kube-proxy', async (t) => {
  const values = await onMachine(
    `cat ${settings}_tcp_timeout_close_wait ${settings}_tcp_timeout_established`,
  );
  t.strictSame(values.trim().split('\n'), ['3600', '86400']);
  t.comment(await onMachine(`grep . ${settings}_max ${settings}_buckets; grep MemTotal /proc/meminfo`));
});

await t.test('the kernel drops none of the connections', async (t) => {
  await apply(programPod('client', visits));
  const [summary, answers] = await untilMatch(() => run('logs', 'client'), /(\d+) answers.*/);
  t.equal(Number(answers), connections, summary);
  const peak = Math.max(...(await run('logs', 'meter')).split('\n').map(Number));
  t.ok(peak > kernelLimit, `the table had ${peak} entries, which the kernel's own limit would not hold`);
  t.equal(await countDropMessages(), 0);
  t.notMatch(await readWarnings(), /nf_conntrack_max/);
  t.comment(await onMachine('cat /proc/net/stat/nf_conntrack; grep conntrack /proc/slabinfo; true'));
});

await t.test("with the kernel's own limit, the same load is dropped, and the status says so", async (t) => {
  await apply(programPod('second-client', visits));
  // A full table drops the test's own connections too, so the machine restores the limit by itself.
  const lower = `own=$(cat ${settings}_max); echo ${kernelLimit} >${settings}_max`;
  const restore = `until dmesg | grep -q 'table full'; do sleep 5; done; sleep 90; echo $own >${settings}_max`;
  await onMachine(`(sleep 5; ${lower}; ${restore}) >/dev/null 2>&1 &`);
  t.comment((await untilMatch(readWarnings, /.*can track 4096 connections.*/))[0]);
  await untilMatch(async () => String(await countDropMessages()), /[1-9]/);
  t.pass('the kernel has logged drops');
});
