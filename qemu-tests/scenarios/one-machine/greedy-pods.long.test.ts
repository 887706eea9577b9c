/**
 * Tests that no pod can take a machine with 768 MiB. Greedy pods run one after the other, while the datastore
 * must accept writes, and a small web pod must keep running.
 */

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { readStatus, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { configCredential } from '../../../image/local/qemu/machine/config-credential.ts';
import { OwnTime } from '../../../image/local/qemu/machine/own-time.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { fillDisk, greedyPod, smallClaim, webPage } from '../testing/greedy-pods.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

t.setTimeout(4_800_000);
const lab = stageLab(t, await stageImage(aloneRecipe), { direct: true, memoryMebibytes: 768 });
const forward = (await lab.addGateway(1)).forwards[0]!;
const machine = await lab.addMachine({
  firmwareStrings: configCredential('node: { containers: auto }'),
});
const keys = copyOperatorKey(lab.directory);
const kubeconfig = path.join(lab.directory, 'kubeconfig');

/** A write or visit that takes longer counts as a stall. Time that a busy host withholds is not counted. */
const stallSeconds = 30;
const patienceMilliseconds = 300_000;

const write = (key: string, bytes: number) =>
  machine.request('kv.put', { key, value: 'x'.repeat(bytes) }, patienceMilliseconds);
const run = (...words: string[]) => kubectl(kubeconfig, ['--request-timeout=60s', ...words]);
const rowOf = (pod: string) => run('get', 'pod', pod, '--no-headers');
const readBootId = () => run('get', 'nodes', '-o', 'jsonpath={.items[0].status.nodeInfo.bootID}');
const readWarnings = async () => (await readStatus(machine)).warnings.join('\n');

async function readPage(): Promise<string> {
  const signal = AbortSignal.timeout(patienceMilliseconds);
  return await (await fetch(`http://127.0.0.1:${forward.pagePort}/`, { signal })).text();
}

function create(...items: readonly object[]): Promise<string> {
  const file = path.join(lab.directory, 'objects.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  return run('create', '--validate=false', '-f', file);
}

function untilMatch(read: () => Promise<string>, pattern: RegExp): Promise<string> {
  let text = '';
  const wait = { limitSeconds: formingLimitSeconds, pauseMilliseconds: 3_000, report: () => text };
  return waitUntil({ what: `an answer matches ${pattern}`, ...wait }, async () => {
    text = await read();
    return pattern.test(text) ? text : null;
  });
}

/** Writes to the datastore and visits the page until `read` matches. Then checks that nothing was harmed. */
async function survive(t: Test, read: () => Promise<string>, pattern: RegExp): Promise<string> {
  const slowest = { write: 0, visit: 0 };
  const timed = async (kind: keyof typeof slowest, work: Promise<unknown>): Promise<void> => {
    const time = new OwnTime();
    await work.catch(t.error);
    slowest[kind] = Math.max(slowest[kind], time.seconds());
  };
  const use = async (): Promise<string> => {
    const text = await read().catch(String);
    await Promise.all([
      timed('write', write(`key-${performance.now()}`, 10_000)),
      timed('visit', readPage()),
    ]);
    return text;
  };
  const text = await untilMatch(use, pattern);
  t.comment(text.trim());
  for (const [kind, seconds] of Object.entries(slowest))
    t.ok(seconds < stallSeconds, `the slowest ${kind} took ${seconds.toFixed(1)} s`);
  t.match(
    await untilMatch(() => rowOf('web'), /web/),
    /1\/1 +Running +0 /,
    'the web pod was neither evicted nor restarted',
  );
  t.equal(await untilMatch(readBootId, /./), bootId, 'the machine has not restarted');
  return text;
}

await machine.powerOn();
await waitForCluster([machine], formingLimitSeconds);
await untilMatch(() => writeKubeconfig(forward, kubeconfig, keys), /kubeconfig/);
await untilMatch(() => run('get', 'serviceaccounts'), /default/);
await create(...webPage);
await untilMatch(() => rowOf('web'), /Running/);
await untilMatch(readPage, /hello/);
const bootId = await untilMatch(readBootId, /./);

await t.test('a memory hog is ended', async (t) => {
  await create(greedyPod('hog', 'tail /dev/zero'));
  await survive(t, () => rowOf('hog'), /OOMKilled|Evicted/);
});

await t.test('a pod that fills a volume in memory is ended, although its processes are small', async (t) => {
  await create(greedyPod('files', 'cat /dev/zero >/v/x; sleep 600', { emptyDir: { medium: 'Memory' } }));
  await survive(t, () => rowOf('files'), /OOMKilled|Evicted/);
});

await t.test('a fork bomb harms only itself', async (t) => {
  await create(greedyPod('bomb', '(b(){ b | b & }; while :; do (b); done) 2>/dev/null & exec sleep 60'));
  await survive(t, () => rowOf('bomb'), /Completed|OOMKilled|Evicted/);
});

await t.test('a pod that fills the disk with its own files is evicted', async (t) => {
  await create(greedyPod('layer', fillDisk('/x')));
  await survive(t, () => rowOf('layer'), /Evicted/);
});

await t.test('a claim that fills the disk is named, and leaves the datastore its space', async (t) => {
  await create(
    { ...smallClaim, metadata: { name: 'big', annotations: { 'trivet.local/enforce-size': 'false' } } },
    greedyPod('claim', fillDisk('/v/x'), { persistentVolumeClaim: { claimName: 'big' } }),
  );
  await survive(t, readWarnings, /The PVC default\/big uses \d{4}Mi/);
  await untilMatch(() => run('logs', 'claim', '--tail=5'), /No space left/);
  for (let index = 0; index < 10; index += 1) await write(`large-${index}`, 500_000);
  t.match(await rowOf('claim'), /Running/, 'an eviction would free nothing');

  const file = path.join(lab.directory, 'support.tar.gz');
  await trivet(['support-bundle', file, '--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys]);
  const part = (name: string) => execFileSync('tar', ['-xOf', file, '--wildcards', `*/${name}`]).toString();
  t.match(part('disk.txt'), /\d{4}Mi +PVC default\/big/);
  t.match(part('memory.txt'), /pod default\/web/);
  t.match(part('pods.jsonl'), /"name":"layer".*Evicted/);
  t.match(part('events.jsonl'), /ClaimFillsDisk/);
  t.comment(part('disk.txt'), part('memory.txt'));
  await run('delete', 'pod/claim', 'pvc/big');
});

await t.test('busy loops get most of the processor', async (t) => {
  const loops = 'for i in 1 2 3 4 5 6 7 8; do while :; do :; done & done';
  await create(greedyPod('busy', `${loops}; sleep 30; head -n 1 /sys/fs/cgroup/cpu.stat`));
  await survive(t, () => rowOf('busy'), /Completed/);
  const seconds = Number(/\d+/.exec(await run('logs', 'busy'))) / 1e6;
  t.ok(seconds > 15, `the loops got ${seconds} of 30 seconds`);
});

await t.test('the status and an event explain a power cut', async (t) => {
  t.notMatch(await readWarnings(), /without a shutdown/);
  await machine.cutPower();
  await machine.powerOn();
  t.comment(await untilMatch(readWarnings, /without a shutdown/));
  const events = () => run('get', 'events', '--field-selector=reason=Rebooted');
  t.match(await untilMatch(events, /without a shutdown/), /Warning +Rebooted +node\//);
});
