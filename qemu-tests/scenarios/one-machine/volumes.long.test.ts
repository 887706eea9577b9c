/** One machine with encrypted data: a full claim, a second disk that goes and returns, NFS and DRBD. */
import { closeSync, mkdirSync, openSync, readFileSync, readSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { readStatus, waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { greedyPod } from '../testing/greedy-pods.ts';
import { startNfsServer } from '../testing/nfs-server.ts';
import { stageDirectory, stageImage, stageLab, waitForConsole, withBootFiles } from '../testing/stage.ts';

t.setTimeout(7_200_000);
const limitSeconds = 900;
const directory = stageDirectory(t);
const nfs = await startNfsServer(t, directory);
const image = await stageImage('qemu-tests/scenarios/testing/disks.yaml');
// This file stands for a released version in the other slot.
const oldSystem = { 'EFI/Linux/trivet-b+0-3.efi': 'MZ' };
mkdirSync(path.join(directory, 'EFI/Linux'), { recursive: true });
const lab = stageLab(t, withBootFiles(image, directory, oldSystem), {
  memoryMebibytes: 768,
});
const forward = (await lab.addGateway(1, nfs.port)).forwards[0]!;
const [big, blank, used] = [makeDisk('big', 2_048), makeDisk('blank', 2_048), makeDisk('used', 128, 'mine')];
const machine = await lab.addMachine({ tpmDirectory: path.join(directory, 'tpm') });
const kubeconfig = path.join(directory, 'kubeconfig');
const keys = copyOperatorKey(directory);
const server = ['--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys];

const run = (...words: string[]) => kubectl(kubeconfig, words);
const inPod = (name: string, script: string) =>
  run('exec', name, '--', '/usr/bin/busybox', 'sh', '-c', script);
const readWarnings = async () => (await readStatus(machine)).warnings.join('\n');
const readEvents = () => run('get', 'events');
const objectOf = (kind: string, name: string, fields: object) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
});
const claimOf = (name: string, more = {}) =>
  objectOf('PersistentVolumeClaim', name, {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '8Mi' } }, ...more },
  });
const podOf = (name: string, volume?: object) => greedyPod(name, 'sleep 9999', volume);
const using = (claimName: string) => ({ persistentVolumeClaim: { claimName } });

function makeDisk(name: string, mebibytes: number, content = ''): string {
  const file = path.join(directory, `${name}.raw`);
  writeFileSync(file, content);
  truncateSync(file, mebibytes * 2 ** 20);
  return file;
}

function startOf(disk: string): string {
  const [descriptor, bytes] = [openSync(disk, 'r'), Buffer.alloc(4)];
  readSync(descriptor, bytes);
  closeSync(descriptor);
  return bytes.toString('latin1');
}

function untilMatch(read: () => Promise<string>, pattern: RegExp): Promise<string> {
  let text = '';
  const wait = {
    what: `the answer matches ${pattern}`,
    limitSeconds,
    pauseMilliseconds: 3_000,
    report: () => text,
  };
  return waitUntil(wait, async () => {
    text = await read();
    return pattern.test(text) ? text : null;
  });
}

async function create(...items: readonly object[]): Promise<void> {
  const file = path.join(directory, 'objects.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await untilMatch(() => run('apply', '--validate=false', '-f', file), /./);
}

async function start(disk: string): Promise<void> {
  await machine.powerOn({ extraDiskFiles: [disk, used] });
  await waitForCluster([machine], limitSeconds);
}

await start(big);
await untilMatch(() => writeKubeconfig(forward, kubeconfig, keys), /./);

await t.test(
  'the empty disk is encrypted and holds volumes and images, and the other one stays',
  async (t) => {
    await create(claimOf('data'), podOf('writer', using('data')));
    const mounts = await untilMatch(() => inPod('writer', 'echo kept >/v/file; cat /proc/mounts'), /./);
    t.match(mounts, /^\/dev\/mapper\/disk-\d+ \/v ext4/m);
    t.match(await inPod('writer', 'df -m /'), /overlay +19\d\d /);
    t.same([startOf(big), startOf(used)], ['LUKS', 'mine']);
    t.match(await readWarnings(), /"used" cannot be used: no matching disk is empty.*serial "extra1"/);
  },
);

await t.test('the data partition gets no quotas beside a version that cannot mount them', async (t) => {
  await trivet(['config', 'set', 'node.addQuotas', 'true', ...server]);
  await untilMatch(readWarnings, /has no quotas yet/);
  t.equal((await readStatus(machine)).system?.other?.state, 'failed');
});

await t.test('a full claim refuses writes until it grows', async (t) => {
  const fill = () => inPod('writer', 'dd if=/dev/zero of=/v/big bs=1M count=12 2>&1; true');
  t.match(await fill(), /quota exceeded\n.*\n7\+\d records out/);
  await run('patch', 'pvc/data', '-p', '{"spec":{"resources":{"requests":{"storage":"16Mi"}}}}');
  await untilMatch(fill, /12\+0 records out/);
  t.match(await run('get', 'pvc/data'), /Bound.* 16Mi/);
});

await t.test(
  'two pods share an NFS export, by a PersistentVolume and by the name of a Service',
  async (t) => {
    const share = { server: 'nas.default.svc', path: '/share' };
    // The gateway offers the server at port 80.
    const [ip, port] = ['10.77.0.2', 80];
    const mountOptions = ['hard', `port=${port}`, 'rsize=65536,noatime'];
    await create(
      objectOf('Service', 'nas', { spec: { ports: [{ port: 2049 }] } }),
      objectOf('Endpoints', 'nas', { subsets: [{ addresses: [{ ip }], ports: [{ port }] }] }),
      objectOf('PersistentVolume', 'nas', {
        spec: {
          accessModes: ['ReadWriteOnce'],
          capacity: { storage: '1Gi' },
          nfs: { ...share, server: ip },
          mountOptions,
        },
      }),
      claimOf('nas', { storageClassName: '' }),
      podOf('claimed', using('nas')),
      podOf('inline', { nfs: { ...share, readOnly: true } }),
      podOf('typo', { nfs: { ...share, path: '/shore' } }),
    );
    const mounts = await untilMatch(() => inPod('claimed', 'echo shared >/v/file; cat /proc/mounts'), /./);
    t.match(mounts, / \/v nfs4 .*vers=4\.1,rsize=65536/);
    t.equal(readFileSync(path.join(nfs.share, 'file'), 'utf8'), 'shared\n');
    await untilMatch(() => inPod('inline', 'cat /v/file; rm -f /v/file 2>&1; true'), /shared\n.*Read-only/);
    await untilMatch(readEvents, /shore" cannot be mounted: the server does not export this path/);
  },
);

await t.test('a replicated volume starts with one copy', async (t) => {
  await trivet(['enable', 'storage', '--timeout', '300', ...server]);
  await create(claimOf('copied', { storageClassName: 'replicated' }), podOf('copier', using('copied')));
  const mounts = await untilMatch(() => inPod('copier', 'echo copied >/v/file; cat /proc/mounts'), /./);
  t.match(mounts, /^\/dev\/drbd\d+ \/v ext4/m);
});

await t.test('a server that hangs stops neither other pods, nor a deletion, nor the shutdown', async (t) => {
  await inPod('claimed', '(while sleep 1; do date; done >>/v/log 2>&1 &); sleep 2');
  nfs.process.kill('SIGSTOP');
  await create(podOf('other'));
  await untilMatch(() => inPod('other', 'echo runs'), /runs/);
  await run('delete', 'pod/inline', 'pod/typo', '--wait=false');
  await untilMatch(() => run('get', 'pods'), /^(?!.*(inline|typo))/s);
  const node = await run('get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}');
  t.match(await run('get', '--raw', `/api/v1/nodes/${node}/proxy/stats/summary`), '"claimed"');
  await machine.powerOff();
  t.notMatch(machine.report(), /volume could not be stopped/);
});

await t.test(
  'a missing disk stops only the pod that needs it, and no other disk takes its place',
  async (t) => {
    await start(blank);
    await create(podOf('reader', using('data')), podOf('diskless'));
    await untilMatch(() => inPod('diskless', 'echo runs'), /runs/);
    await untilMatch(readEvents, /reader.*the disk "big" of this node is missing/);
    t.match(await readWarnings(), /"big" cannot be used: it is not connected/);
    t.equal(startOf(blank), '\0\0\0\0');
    await machine.powerOff();
  },
);

await t.test('the disk returns with the data and its limit', async (t) => {
  await start(big);
  await create(podOf('again', using('data')));
  await untilMatch(() => inPod('again', 'cat /v/file'), /kept/);
  await create(podOf('copier-again', using('copied')));
  await untilMatch(() => inPod('copier-again', 'cat /v/file'), /copied/);
  t.match(await inPod('again', 'dd if=/dev/zero of=/v/more bs=1M count=8 2>&1; true'), 'quota exceeded');
  t.notMatch(await readWarnings(), /"big"|engine was repaired/);
});

await t.test('the setting has removed the old version, and added the quotas', async (t) => {
  t.equal((await readStatus(machine)).system?.other?.state, 'empty');
  t.notMatch(await readWarnings(), /quotas/);
});

await t.test("a factory reset erases only the machine's own disk", async (t) => {
  const confirm = await run('get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}');
  await machine.request('system.reset', { confirm });
  await waitForConsole(machine, /factory reset: the disk "big" is erased/, limitSeconds);
  t.same([startOf(big), startOf(used)], ['\0\0\0\0', 'mine']);
});
