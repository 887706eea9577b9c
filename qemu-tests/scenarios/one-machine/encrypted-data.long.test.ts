/**
 * Tests a machine with encrypted data. Only the machine's own TPM, or the operator with the recovery key, can
 * open the data.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { askInfo, putKey } from '../../../image/local/qemu/lab/observe.ts';
import {
  findPartition,
  growDisk,
  offsetOf,
  readDisk,
} from '../../../image/local/qemu/lab/testing/disk-surgery.ts';
import { withDataPartition } from '../../../image/local/qemu/lab/testing/search-disk.ts';
import { makeUpdateDisk } from '../../../image/local/qemu/lab/testing/update-disk.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import { Machine, type PowerOnOptions } from '../../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../../runtime/admin/protocol.ts';
import { untilLeading } from '../../../runtime/admin/testing/cluster-waits.ts';
import { readBuildReport, trivet } from '../../trivet-command.ts';
import { qemuCluster } from '../testing/qemu-cluster.ts';
import { alone, buildVariant, formingLimitSeconds, readKey, waitForConsole } from '../testing/stage.ts';

t.setTimeout(7_200_000);

const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
t.teardown(() => rmSync(directory, { recursive: true, force: true }));
const at = (name: string): string => path.join(directory, name);
await trivet(['keys', 'create', '--dir', at('keys')]);
await trivet(['keys', 'create', '--dir', at('other-keys')]);

// A change of the recipe. With `loglevel=7`, the kernel prints a message after it has enlarged a file system.
const encrypted = [
  /^target: cloud$/m,
  `target: cloud\nkeys: ${at('keys')}\ndata: { encrypt: tpm2 }\nkernel: { commandLine: loglevel=7 }`,
] as const;
const machine = await Machine.create({
  name: 'n1',
  directory,
  image: openImage(await buildVariant(t, [alone, encrypted])),
  memoryMebibytes: 512,
  diskBytes: 2 ** 30,
  direct: false,
  networkSocket: null,
  ownNetwork: true,
  macAddress: '52:54:00:00:00:01',
  tpmDirectory: at('tpm'),
});
t.teardown(() => machine.close());

const written = 'only this machine can read it';
const magic = Buffer.from('LUKS\xba\xbe', 'latin1');
const ownTpmDoesNotOpen = /trivet data: the TPM does not open the data partition/;

/** A start can include a restart, after a recovery key or a factory reset. */
async function start(options: PowerOnOptions = {}): Promise<void> {
  await machine.powerOn(options);
  await untilLeading(qemuCluster([machine]), 2 * formingLimitSeconds);
}

function countOf(pattern: RegExp): number {
  return machine.console.lines.filter((line) => pattern.test(line)).length;
}

/** Changes the boot partition of the machine while it is off, like a person who has its disk. */
function onBootPartition(
  work: (mtools: (program: string, words: readonly string[]) => string) => void,
): void {
  const raw = at('n1.raw');
  const convert = (from: string, source: string, to: string, target: string): void =>
    void execFileSync('qemu-img', ['convert', '-f', from, '-O', to, source, target]);
  convert('qcow2', machine.diskFile, 'raw', raw);
  const offset = offsetOf(findPartition(machine.diskFile, 'esp'));
  work((program, words) =>
    execFileSync(program, ['-i', `${raw}@@${offset}`, ...words], {
      env: { ...process.env, MTOOLS_SKIP_CHECK: '1' },
      encoding: 'utf8',
    }),
  );
  convert('raw', raw, 'qcow2', machine.diskFile);
}

/**
 * Copies the file with the recovery key, which the machine has encrypted for its operator, from the boot
 * partition. Returns the path of the copy.
 */
function copySealedKey(): string {
  onBootPartition((mtools) => {
    mtools('mcopy', ['-n', '-o', '::recovery/operator.json', at('operator.json')]);
  });
  return at('operator.json');
}

function putOnBootPartition(name: string, content: string): void {
  writeFileSync(at(name), content);
  onBootPartition((mtools) => {
    mtools('mcopy', ['-o', at(name), `::${name}`]);
  });
}

const decryptRecoveryKey = (file: string, keys: string): Promise<string> =>
  trivet(['recovery-key', file, '--keys', keys]);

let id = '';
let name = '';
let firstKey = '';

await t.test(
  'the first start encrypts the data, and stores a recovery key for the operator only',
  async (t) => {
    await start();
    await putKey(machine, 'story/secret', written);
    ({ id, name } = await askInfo(machine));
    t.equal(countOf(/A recovery key for the data partition was created/), 1);
    await machine.powerOff();
    const data = offsetOf(findPartition(machine.diskFile, 'data'));
    t.same(
      readDisk(machine.diskFile, data, 512).subarray(0, magic.length),
      magic,
      'the partition has a LUKS header',
    );
    const wanted = { magic, written: Buffer.from(written), name: Buffer.from(name) };
    withDataPartition(machine.diskFile, (partition) => t.same(partition.find(wanted), ['magic']));
    const file = copySealedKey();
    firstKey = await decryptRecoveryKey(file, at('keys'));
    t.match(firstKey, /^([cbdefghijklnrtuv]{8}-){7}[cbdefghijklnrtuv]{8}\n$/);
    await t.rejects(decryptRecoveryKey(file, at('other-keys')), /is for the operator operator .*another key/);
    t.notOk(
      readFileSync(machine.diskFile).includes(firstKey.trim()),
      'the recovery key is nowhere on the disk in clear text',
    );
    t.notOk(
      machine.console.lines.join('\n').includes(firstKey.slice(0, 17)),
      'the console did not show the recovery key',
    );
  },
);

await t.test('the machine opens its data by itself, also on a larger disk', async (t) => {
  growDisk(machine.diskFile, 2 ** 31);
  await start();
  t.equal(await readKey(machine, 'story/secret'), written);
  t.same(
    await askInfo(machine).then((info) => [info.id, info.name]),
    [id, name],
    'the identity of the machine is unchanged',
  );
  t.equal(
    countOf(/A recovery key for the data partition was created/),
    1,
    'the machine makes no second recovery key',
  );
  t.notOk(countOf(ownTpmDoesNotOpen));
  await waitForConsole(machine, /EXT4-fs \(dm-\d\): resized filesystem/, 60);
  await machine.powerOff();
});

await t.test('another TPM does not open the data, and the console says what to do', async (t) => {
  await machine.powerOn({ tpmDirectory: at('other-tpm') });
  await waitForConsole(machine, ownTpmDoesNotOpen, formingLimitSeconds);
  await waitForConsole(machine, /trivet: restarting in 30 seconds/, 120);
  await machine.cutPower();
  t.ok(countOf(/2\. There: trivet recovery-key NAME\.json > recovery-key/));
  t.equal(countOf(/factory reset/), 0);
});

await t.test('the recovery key opens the data, and from then on the current TPM opens it', async (t) => {
  putOnBootPartition('recovery-key', firstKey);
  await start({ tpmDirectory: at('other-tpm') });
  t.equal(countOf(/trivet data: from now on this machine's TPM opens the data partition/), 1);
  t.equal(await readKey(machine, 'story/secret'), written);
  t.same(
    await askInfo(machine).then((info) => [info.id, info.name]),
    [id, name],
    'the identity of the machine is unchanged',
  );
  await waitForConsole(machine, /A recovery key for the data partition was created/, 60);
  await machine.powerOff();
  t.notOk(
    readFileSync(machine.diskFile).includes(firstKey.trim()),
    'the recovery key was removed from the boot partition',
  );
  t.not(await decryptRecoveryKey(copySealedKey(), at('keys')), firstKey, 'there is a new recovery key');
  await start({ tpmDirectory: at('other-tpm') });
  t.equal(await readKey(machine, 'story/secret'), written, 'the TPM opens the data by itself again');
  await machine.powerOff();
});

await t.test('a factory reset works on a machine that cannot open its data', async (t) => {
  putOnBootPartition('factory-reset', '');
  await start({ tpmDirectory: at('third-tpm') });
  t.equal(countOf(/trivet data: factory reset, because the boot partition has the file factory-reset/), 1);
  t.not(await askInfo(machine).then((info) => info.id), id, 'the machine has a new identity');
});

await t.test('the machine still opens its data after an update with another kernel image', async (t) => {
  await putKey(machine, 'story/secret', written);
  ({ id } = await askInfo(machine));
  await machine.powerOff();
  const newer = await buildVariant(t, [alone, encrypted, [/^# (version: ).*$/m, '$1"9.0.0"']]);
  const updateDisk = at('update.raw');
  await makeUpdateDisk(
    path.join(path.dirname(newer), readBuildReport(path.dirname(newer)).files.update),
    updateDisk,
  );
  await machine.powerOn({ tpmDirectory: at('third-tpm'), extraDiskFiles: [updateDisk] });
  await waitUntil(
    { what: 'the new version is good', limitSeconds: 1_800, report: () => machine.report() },
    async () => {
      const system = (await machine.request('update.status')) as SystemStatus;
      return system.version === '9.0.0' && system.state === 'good' ? system : null;
    },
  );
  t.equal(await readKey(machine, 'story/secret'), written);
  t.equal(await askInfo(machine).then((info) => info.id), id);
  await machine.powerOff();
});

await t.test('trivet build refuses encryption without an operator', async (t) => {
  const nobody = [/^target: cloud$/m, 'target: cloud\noperators: []\ndata: { encrypt: tpm2 }'] as const;
  await t.rejects(buildVariant(t, [nobody]), /data\.encrypt: the image has no operator/);
});
