/**
 * Tests a machine with configuration from four sources: its image, its boot partition, a disk (NoCloud) and
 * the firmware. An operator also sends requests to this machine from the host that built the image.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { askInfo } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import type { ClusterStatus } from '../../../runtime/admin/protocol.ts';
import { untilLeading } from '../../../runtime/admin/testing/cluster-waits.ts';
import { provideOperatorKey } from '../../../runtime/cluster/operator/operator-key.ts';
import type { ConfigReport } from '../../../runtime/config/explain.ts';
import { freePorts } from '../../../runtime/testing/free-ports.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { qemuCluster } from '../testing/qemu-cluster.ts';
import { formingLimitSeconds, runMtools, stageImage, stageLab, withBootFiles } from '../testing/stage.ts';

t.setTimeout(3_600_000);
const image = await stageImage();
const lab = stageLab(t, image, { direct: true });
const at = (name: string): string => path.join(lab.directory, name);

function write(name: string, text: string): string {
  writeFileSync(at(name), text);
  return at(name);
}

/** Makes a disk as users of cloud-init do: a small FAT file system with a label. */
function makeConfigDisk(): string {
  const disk = at('cidata.raw');
  runMtools('mformat', ['-C', '-T', '2880', '-v', 'CIDATA', '-i', disk, '::']);
  const userData = write(
    'user-data',
    '#cloud-config\ntrivet:\n  cluster: { expect: 1, failureDomain: disk }\n  node: { name: from-disk, containers: off }\n',
  );
  runMtools('mcopy', ['-i', disk, userData, '::user-data']);
  runMtools('mcopy', ['-i', disk, write('meta-data', 'instance-id: rack-17\n'), '::meta-data']);
  return disk;
}

const [forwardedPort] = (await freePorts(1)) as [number];

await t.test(
  'the machine merges the configuration of its image, boot partition, disk and firmware, and later sources override earlier ones',
  async (t) => {
    const card = withBootFiles(image, lab.directory, {
      'trivet.yaml': 'cluster: { name: from-boot, failureDomain: boot, weight: 3 }\n',
      // The address lacks its prefix length. So the machine uses the settings of the image, and gets an
      // address by DHCP.
      'machine.yaml': 'network: { interfaces: [{ name: eth0, dhcp: false, addresses: [192.0.2.11] }] }\n',
    });
    const credential = Buffer.from('cluster: { failureDomain: firmware }\n').toString('base64');
    const machine = await lab.addMachine({
      image: card,
      extraDiskFiles: [makeConfigDisk()],
      forwardedPort,
      firmwareStrings: [`io.systemd.credential.binary:trivet.config=${credential}`],
    });
    await machine.powerOn();
    const { status } = await untilLeading(qemuCluster([machine]), formingLimitSeconds);
    t.equal(status.clusterName, 'from-boot');
    t.equal((await askInfo(machine)).name, 'from-disk');
    t.match(status.nodes, [{ failureDomain: 'firmware', weight: 3 }]);
    const { values, sources } = (await machine.request('config.show')) as ConfigReport;
    const told = (...wanted: string[]) => values.find((value) => value.path.join() === wanted.join());
    t.match(told('cluster', 'failureDomain'), {
      value: 'firmware',
      origin: { source: 'credential', line: 1 },
      overridden: [
        { source: 'platform', value: 'disk', place: /^user data of NoCloud \(rack-17/ },
        { source: 'bootPartition', value: 'boot', place: '/efi/trivet.yaml' },
      ],
    });
    t.match(told('cluster', 'expect'), { value: 1, overridden: [{ source: 'image', value: 3 }] });
    t.same(
      sources.map(({ name, serves }) => `${name}: ${serves}`),
      ['image: now', 'machine: nothing', 'bootPartition: now', 'platform: now', 'credential: now'],
    );
    t.match(
      status.warnings.join('\n'),
      /settings of this machine .*line 1: network\.interfaces\[0\]\.addresses/,
    );
    t.notMatch(JSON.stringify(values), 'change-me-before-anything-real', 'the secret is never shown');
  },
);

await t.test(
  "the machine answers its operator's requests, and refuses requests with another key",
  async (t) => {
    const keys = copyOperatorKey(t.testdir({}));
    const server = ['--server', `127.0.0.1:${forwardedPort}`, '--keys', keys];
    const status = JSON.parse(await trivet(['status', ...server, '--json'])) as ClusterStatus;
    t.match(status, { clusterName: 'from-boot', self: { name: 'from-disk', state: 'member' } });
    const kubeconfig = await trivet(['kubeconfig', ...server]);
    t.match(kubeconfig, /^kind: Config$/m);
    t.match(kubeconfig, /server: https:\/\/127\.0\.0\.1:6443/);
    const other = path.join(keys, 'other');
    provideOperatorKey(other);
    await t.rejects(
      trivet(['status', '--server', `127.0.0.1:${forwardedPort}`, '--keys', other]),
      /knows no operator with this key/,
    );
  },
);

await t.test('the operator reads the current log, and the log from before a power cut', async (t) => {
  const [machine] = lab.machines as [Machine];
  const server = ['--server', `127.0.0.1:${forwardedPort}`, '--keys', copyOperatorKey(t.testdir({}))];
  t.match(await trivet(['logs', ...server]), / trivet\[\d+\]: trivet: /);
  t.match(await trivet(['logs', 'system', '--lines', '10000', ...server]), / kernel: Linux version /);
  await t.rejects(trivet(['logs', '--previous', ...server]), /No messages were saved before the last start/);
  await machine.cutPower();
  await machine.powerOn();
  const report = (): string => machine.report();
  const previous = await waitUntil(
    { what: 'the machine shows the saved log', limitSeconds: formingLimitSeconds, report },
    () => trivet(['logs', '--previous', ...server]),
  );
  t.match(previous, / trivet\[\d+\]: trivet: /);
});
