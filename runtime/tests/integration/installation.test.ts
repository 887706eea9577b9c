import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import { checkout } from '../../../image/base/checkout.ts';
import { installerTexts } from '../../../image/builder/binary/installer.ts';
import { readTunnelName, tunnelKeyFile } from '../../base/files/tunnel-files.ts';
import { openNodeKey } from '../../base/files/tunnel-key.ts';
import { protocol } from '../../base/protocol.ts';
import { addonUnits, installedAddonUnits } from '../../components/needs.ts';
import { checkEngine, chooseEngine } from '../../machine/install/engine.ts';
import { readKeptChoices, requireNotOlder } from '../../machine/install/kept-choices.ts';
import { programNames } from '../../machine/install/observe-machine.ts';
import type { Engine } from '../../machine/install/own-units.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { planFiles } from '../../machine/install/plan-files.ts';
import { readRecord } from '../../machine/install/record.ts';
import { removeInstallation } from '../../machine/install/remove-installation.ts';
import { type FakeMachine, fakeMachine } from '../../machine/install/testing/fake-machine.ts';
import { startUnits, writeInstallation } from '../../machine/install/write-installation.ts';

/** The units and settings as they are in the executable, and short texts instead of programs. */
const packed = new Map<string, Uint8Array>([
  ...installerTexts(checkout).map(([name, file]) => [name, readFileSync(file)] as const),
  ['native', Buffer.from('native')],
  ['images/pause/rootfs/pause', Buffer.from('pause')],
  ['images/pause/image.json', Buffer.from('{}')],
]);
const noPrograms = Object.fromEntries(programNames.map((name) => [name, null])) as Parameters<
  typeof chooseEngine
>[1];
const engine: Engine = {
  containerd: '/usr/bin/containerd',
  runtime: '/usr/bin/runc',
  isOwn: false,
  path: '/usr/bin',
};

function install(t: Test, machine: FakeMachine, config: string | null, withEngine = true): boolean {
  const executable = path.join(t.testdir({ trivet: 'program' }), 'trivet');
  const plan = planFiles(packed, withEngine ? engine : null, config, installedAddonUnits);
  const changed = writeInstallation(machine, { plan, executable, version: '1', engineArchive: null });
  startUnits(machine, plan, changed);
  return changed.length > 0;
}

function remove(machine: FakeMachine, deleteData: boolean): readonly string[] {
  const record = readRecord(machine);
  if (record === null) throw new Error('there is no record');
  return removeInstallation(machine, record, { deleteData, addonUnits });
}

t.test('a removed installation leaves the machine as it was', async (t) => {
  const machine = fakeMachine(t);
  const before = machine.list();
  install(t, machine, 'cluster: { name: a }\n');
  t.equal(statSync(machine.at(installPaths.config)).mode & 0o777, 0o600);
  t.equal(statSync(machine.at(installPaths.program)).mode & 0o777, 0o755);
  // Files that the node creates while it runs.
  machine.write('/var/lib/trivet/member.json', '{}');
  machine.write('/var/log/pods/one/0.log', '');
  mkdirSync(machine.at('/var/log/containers'));
  symlinkSync('/var/log/pods/one/0.log', machine.at('/var/log/containers/one.log'));
  machine.write('/run/trivet/trivet.sock', '');
  t.same(remove(machine, true), []);
  t.same(
    machine.list().filter((file) => file !== '/var/log/'),
    before,
  );
  t.equal(readRecord(machine), null);
});

t.test('a removal can keep the data, and never deletes files that Trivet did not install', async (t) => {
  const machine = fakeMachine(t);
  install(t, machine, 'cluster: { name: a }\n');
  machine.write('/var/lib/trivet/member.json', '{}');
  machine.write('/usr/local/bin/other', 'of somebody else');
  t.same(remove(machine, false), []);
  const rest = machine.list();
  t.ok(rest.includes('/var/lib/trivet/member.json: {}'));
  t.ok(rest.includes('/usr/local/bin/other: of somebody else'));
  t.same(readKeptChoices(machine), { config: 'cluster: { name: a }\n', firewall: 'all' });
  t.throws(() => requireNotOlder(machine, { name: null, version: '0', protocol }), /newer than this program/);
  t.throws(() => requireNotOlder(machine, { name: 'other', version: '99', protocol: protocol - 1 }));
  t.doesNotThrow(() => requireNotOlder(machine, { name: null, version: '99', protocol }));
  t.doesNotThrow(() => requireNotOlder(machine, { name: 'other', version: '0', protocol }));
});

t.test('a removal leaves the administrator’s disk mounted, and does not delete its files', async (t) => {
  const machine = fakeMachine(t);
  install(t, machine, null);
  machine.write('/var/lib/trivet/pods/claims/one', 'data');
  machine.write('/etc/fstab', '/dev/sdb1 /var/lib/trivet/pods ext4 defaults 0 2\n');
  machine.write('/proc/self/mountinfo', '1 1 8:17 / /var/lib/trivet/pods rw\n');
  t.match(remove(machine, true), [/pods is still mounted, so no files were deleted/]);
  t.same(remove(machine, false), []);
  t.notMatch(machine.commands.join('\n'), /umount/);
});

t.test('a removal keeps the logs of other programs', async (t) => {
  const machine = fakeMachine(t);
  install(t, machine, 'cluster: { name: a }\n');
  machine.write('/var/log/containers/file.log', '');
  symlinkSync('/var/log/podman/0.log', machine.at('/var/log/containers/link.log'));
  t.same(remove(machine, true), []);
  t.same(readdirSync(machine.at('/var/log/containers')).toSorted(), ['file.log', 'link.log']);
});

t.test('a second installation changes nothing, and keeps the configuration', async (t) => {
  const machine = fakeMachine(t);
  t.equal(install(t, machine, 'cluster: { name: a }\n'), true);
  const files = machine.list();
  t.equal(install(t, machine, null), false);
  t.same(machine.list(), files);
  t.match(machine.commands.at(-1), 'systemctl start --no-block trivet.service');
});

t.test('on a machine with SELinux, the programs get the label that systemd requires', async (t) => {
  const machine = fakeMachine(t);
  machine.write('/sys/fs/selinux/enforce', '1');
  install(t, machine, null);
  t.match(
    machine.commands.join('\n'),
    /^chcon --recursive .*--type=bin_t .*\/trivet\/native .*\/trivet\/trivet$/m,
  );
});

t.test('an upgrade removes files that the new installation does not have', async (t) => {
  const machine = fakeMachine(t);
  install(t, machine, null);
  t.equal(install(t, machine, null, false), true);
  t.notOk(machine.list().some((file) => file.includes('containerd')));
  t.match(machine.commands.at(-1), 'systemctl restart --no-block trivet.service');
});

t.test('the units start programs of the installation, and need nothing that only an image has', async (t) => {
  const { units, files } = planFiles(packed, engine, null, installedAddonUnits);
  t.equal(units.length, 13);
  for (const { name, text } of units) {
    const settings = text.replace(/^#.*$/gm, '');
    t.notMatch(settings, /busybox|\/efi|\/usr\/lib\/trivet|\/usr\/bin\/trivet|console/, name);
  }
  const config = files.find((file) => file.path === installPaths.ownConfig);
  t.match(parse(String(config?.content)), { containers: { images: installPaths.images } });
  const settings = files.find((file) => file.path.endsWith('containerd.toml'));
  t.match(String(settings?.content), /BinaryName = "\/usr\/bin\/runc"/);
});

t.test('an installation leaves the directories of other container software alone', async (t) => {
  const machine = fakeMachine(t);
  machine.write('/var/lib/kubelet/config.yaml', 'of somebody else');
  const before = machine.list();
  install(t, machine, null);
  t.notOk(machine.list().some((file) => file.includes('/opt/cni')));
  t.same(remove(machine, true), []);
  t.same(machine.list(), before);
});

t.test('an interrupted installation can be removed', async (t) => {
  const machine = fakeMachine(t);
  const before = machine.list();
  const plan = planFiles(packed, engine, null, installedAddonUnits);
  const missing = path.join(t.testdir(), 'missing');
  t.throws(() =>
    writeInstallation(machine, { plan, executable: missing, version: '1', engineArchive: null }),
  );
  t.same(remove(machine, true), []);
  t.same(machine.list(), before);
});

t.test('a removal deletes the addresses and tables of the node, and restores settings', async (t) => {
  const tables = 'table inet filter\ntable ip trivet-services\ntable inet trivet-policies\n';
  const machine = fakeMachine(t, { answers: { 'nft list tables': { output: tables } } });
  machine.write('/proc/sys/net/ipv4/ip_forward', '0\n');
  install(t, machine, null);
  writeFileSync(machine.at('/proc/sys/net/ipv4/ip_forward'), '1\n');
  const ranges = [{ pods: '10.42.3.0/24', node: '10.42.3.1' }];
  machine.write('/run/trivet/cni/10-trivet.conflist', JSON.stringify({ plugins: [{ ranges }] }));
  machine.write('/proc/self/mountinfo', '30 1 0:5 / /run/trivet/containerd/a rw\n31 1 0:5 / /mnt rw\n');
  const namespace = '/var/run/netns/cni-1234';
  machine.write(namespace, '');
  machine.write('/var/lib/cni/results/trivet-a1-eth0', JSON.stringify({ sandbox: namespace }));
  machine.write('/var/lib/cni/results/cni-loopback-a1-lo', '');
  machine.write('/run/containerd/s/ended', '');
  machine.write('/run/containerd/s/open', '');
  machine.write(
    '/proc/net/unix',
    'Num RefCount Protocol Flags Type St Inode Path\n1 /run/containerd/s/open\n',
  );
  t.same(remove(machine, true), []);
  t.ok(machine.list().includes('/proc/sys/net/ipv4/ip_forward: 0'));
  t.ok(machine.list().includes('/run/containerd/s/open: '));
  t.notOk(machine.list().includes('/run/containerd/s/ended: '));
  t.notOk(machine.list().some((file) => /cni|netns/.test(file)));
  for (const command of [
    'nft delete table ip trivet-services',
    'nft delete table inet trivet-policies',
    'ip address delete 10.42.3.0/32 dev lo',
    'ip address delete 10.42.3.1/32 dev lo',
    'ip -4 rule delete table 7445',
    'ip -6 rule delete table 7445',
    'ip -4 route delete unreachable 10.42.3.0/24',
    'umount --lazy --no-canonicalize --internal-only /run/trivet/containerd/a',
  ])
    t.ok(machine.commands.includes(command), command);
  t.notOk(machine.commands.some((command) => /\/mnt|inet filter/.test(command)));
});

t.test('a removal restores the settings that only an upgrade has changed, and lowers no limit', async (t) => {
  const machine = fakeMachine(t);
  const settings = '/proc/sys/net/netfilter/nf_conntrack';
  const set = (seconds: number, entries: number): void => {
    machine.write(`${settings}_tcp_timeout_close_wait`, String(seconds));
    machine.write(`${settings}_max`, String(entries));
  };
  install(t, machine, null);
  set(60, 4096);
  install(t, machine, null);
  set(3600, 60_000);
  install(t, machine, null);
  remove(machine, true);
  t.strictSame(
    machine.list().filter((line) => line.startsWith(settings)),
    [`${settings}_max: 60000`, `${settings}_tcp_timeout_close_wait: 60`],
  );
});

t.test('a removal also deletes the container engine and the directories made for it', async (t) => {
  const machine = fakeMachine(t, { answers: { tar: { output: '{"architecture":"arm64"}' } } });
  const before = machine.list();
  t.throws(() => checkEngine(machine, 'engine.tar.gz'), { message: /is for the architecture arm64/ });
  t.same(machine.list(), before);
  const executable = path.join(t.testdir({ trivet: 'program' }), 'trivet');
  const plan = planFiles(packed, chooseEngine(true, noPrograms), null, installedAddonUnits);
  writeInstallation(machine, { plan, executable, version: '1', engineArchive: 'engine.tar.gz' });
  t.ok(machine.list().includes(`${installPaths.library}/ld -> engine/ld`));
  t.same(remove(machine, true), []);
  t.same(machine.list(), before);
});

for (const [title, hasKey, isOwn] of [
  ['a new installation leaves the user’s wg0 alone', false, false],
  ['an installation over old data leaves the user’s wg0 alone', true, false],
  ['an upgrade keeps the node’s wg0, and a removal deletes it', true, true],
] as const)
  t.test(title, async (t) => {
    const shown = { output: 'the key of a VPN\n' };
    const machine = fakeMachine(t, {
      answers: { 'wg show wg0': shown, 'ip -oneline': { output: '3: wg0: <UP>\n4: podman0: <UP>\n' } },
    });
    const data = machine.at(installPaths.data);
    machine.write('/sys/class/net/wg0/mtu', '1420');
    const key = hasKey ? openNodeKey(tunnelKeyFile(data)).publicKey : '';
    if (isOwn) shown.output = `${key}\n`;
    install(t, machine, null);
    t.equal(readTunnelName(data), isOwn ? 'wg0' : 'trivet0');
    remove(machine, true);
    t.same(
      machine.commands.filter((command) => command.startsWith('ip link')),
      isOwn ? ['ip link delete wg0'] : [],
    );
  });

for (const lib of ['/var/lib', '/large'])
  t.test(`a removal deletes nothing in a share that stays mounted below ${lib}`, async (t) => {
    const machine = fakeMachine(t, { answers: { umount: { status: 32 } } });
    install(t, machine, null);
    if (lib !== '/var/lib') {
      renameSync(machine.at('/var/lib'), machine.at(lib));
      symlinkSync(machine.at(lib), machine.at('/var/lib'));
    }
    const share = `${lib}/trivet/kubelet/plugins/globalmount`;
    machine.write(`${share}/orders`, '');
    machine.write('/proc/self/mountinfo', `30 1 0:5 / ${share} rw\n`);
    t.match(remove(machine, true), [`${share} is still mounted`]);
    t.ok(existsSync(machine.at(`${share}/orders`)));
    machine.write('/proc/self/mountinfo', '');
    t.same(remove(machine, true), []);
  });

t.test('only the path unit of the ingress is enabled, and an upgrade leaves HAProxy running', async (t) => {
  const machine = fakeMachine(t);
  install(t, machine, null);
  remove(machine, true);
  const verbsFor = (unit: string) =>
    machine.commands.filter((line) => line.includes(unit)).map((line) => line.split(' ')[1]);
  t.strictSame(verbsFor('trivet-ingress.path'), ['enable', 'start', 'disable', 'stop', 'reset-failed']);
  t.strictSame(verbsFor('trivet-ingress.service'), ['stop', 'reset-failed']);
});

t.test('a removal leaves forwarding on for the bridge of a later container engine', async (t) => {
  const machine = fakeMachine(t);
  const setting = '/proc/sys/net/ipv4/ip_forward';
  machine.write(setting, '0');
  install(t, machine, null);
  machine.write(setting, '1');
  machine.write('/sys/class/net/docker0/bridge/stp_state', '0');
  remove(machine, true);
  t.ok(machine.list().includes(`${setting}: 1`));
});

t.test('an upgrade from 0.4.0 opens no ports, because its user has chosen who reaches them', async (t) => {
  const machine = fakeMachine(t);
  install(t, machine, null);
  const { firewall, ...earlier } = readRecord(machine)!;
  t.equal(firewall, 'all');
  machine.write(installPaths.record, JSON.stringify(earlier));
  for (const _ of [1, 2]) install(t, machine, null);
  t.equal(readRecord(machine)?.firewall, 'pods');
});
