import { mkdirSync, symlinkSync } from 'node:fs';
import t from 'tap';
import { observeMachine } from './observe-machine.ts';
import { type FakeOptions, fakeMachine } from './testing/fake-machine.ts';
import { type MachineOptions, validateMachine } from './validate-machine.ts';

const requested: MachineOptions = { ports: [7443, 6443], containers: true, hasEngine: false };
const engine = ['containerd', 'containerd-shim-runc-v2', 'runc', 'ip', 'nft', 'wg'];

t.test('an ordinary machine with a container engine can become a node with containers', async (t) => {
  const machine = fakeMachine(t);
  for (const name of engine) machine.write(`/usr/bin/${name}`, '');
  t.same(validateMachine(observeMachine(machine), requested), {
    refusals: [],
    withoutContainers: null,
    hints: [],
  });
});

t.test('a read-only directory is refused with the remedy', async (t) => {
  const facts = { ...observeMachine(fakeMachine(t)), readOnly: ['/usr/local'] };
  t.match(validateMachine(facts, requested).refusals, { length: 1, 0: /\/usr\/local.*make it writable/ });
});

t.test('a machine on which a node cannot run is refused, with the reason and the remedy', async (t) => {
  const k3s = 'Id=k3s.service\nActiveState=active\nUnitFileState=enabled\n';
  const cases: readonly (readonly [string, FakeOptions, readonly (readonly [string, string])[], RegExp])[] = [
    ['no root', { isRoot: false }, [], /with sudo/],
    ['an appliance', {}, [['/usr/lib/trivet/image.json', '{}']], /is a node already/],
    [
      'an old systemd',
      { answers: { 'systemctl --version': { output: 'systemd 241 (241)\n' } } },
      [],
      /systemd 241/,
    ],
    ['K3s', { answers: { 'systemctl show': { output: k3s } } }, [], /K3s .*k3s\.service.*k3s-uninstall\.sh/],
    [
      'SELinux on Debian',
      {},
      [
        ['/sys/fs/selinux/enforce', '1'],
        ['/etc/selinux/config', 'SELINUXTYPE=default\n'],
      ],
      /SELINUX=permissive/,
    ],
    ['minikube', {}, [['/var/lib/minikube/kubeconfig', '']], /minikube delete/],
    ['kubeadm', {}, [['/etc/kubernetes/kubelet.conf', '']], /kubeadm reset/],
  ];
  for (const [name, options, files, message] of cases) {
    const machine = fakeMachine(t, options);
    for (const [file, text] of files) machine.write(file, text);
    const { refusals } = validateMachine(observeMachine(machine), requested);
    t.equal(refusals.length, 1, name);
    t.match(refusals[0], message, name);
  }
});

t.test('a unit that is neither running nor enabled does not prevent the installation', async (t) => {
  const kubelet = 'Id=kubelet.service\nActiveState=inactive\nUnitFileState=disabled\n';
  const machine = fakeMachine(t, { answers: { 'systemctl show': { output: kubelet } } });
  t.same(validateMachine(observeMachine(machine), requested).refusals, []);
});

t.test('the refusal names the program that listens on a port that the node needs', async (t) => {
  const machine = fakeMachine(t);
  const line = (port: string, state: string): string =>
    `   0: 00000000:${port} 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000     0        0 4711 1\n`;
  // 0x192B is 6443, and state 01 is an established connection.
  machine.write('/proc/net/tcp', `  sl  local_address\n${line('192B', '0A')}${line('1D13', '01')}`);
  const { refusals } = validateMachine(observeMachine(machine), requested);
  t.equal(refusals.length, 1);
  t.match(refusals[0], /Another program listens on TCP port 6443/);
  const { listeners, ...facts } = observeMachine(machine);
  t.same(listeners, [{ port: 6443, program: null }]);
  const named = validateMachine(
    { ...facts, listeners: [{ port: 7443, program: '/usr/bin/etcd' }] },
    requested,
  );
  t.match(named.refusals[0], /The program \/usr\/bin\/etcd listens on TCP port 7443/);
});

t.test('an upgrade is allowed while the installed agent listens on the ports of the node', async (t) => {
  const machine = fakeMachine(t);
  const socket = '0: 0:192B 0:0000 0A 0:0 0:0 0 0 0 4711 1';
  machine.write('/proc/net/tcp6', `header\n${socket}\n`);
  mkdirSync(machine.at('/proc/17/fd'), { recursive: true });
  symlinkSync('socket:[4711]', machine.at('/proc/17/fd/3'));
  symlinkSync('/usr/local/lib/trivet/trivet (deleted)', machine.at('/proc/17/exe'));
  t.same(observeMachine(machine).listeners, []);
});

t.test('a machine without an engine or with little memory becomes a node without containers', async (t) => {
  const bare = observeMachine(fakeMachine(t));
  t.match(
    validateMachine(bare, requested).withoutContainers,
    /missing: containerd, .*crun or runc, ip, nft, wg/,
  );
  t.equal(validateMachine(bare, { ...requested, hasEngine: true }).withoutContainers, null);
  const small = observeMachine(fakeMachine(t, { memoryBytes: 256e6 }));
  t.match(validateMachine(small, { ...requested, hasEngine: true }).withoutContainers, /256 MB of memory/);
});

t.test('a host on which pods would fail or do harm is refused, with the remedy', async (t) => {
  const options = { ...requested, hasEngine: true };
  const pi = fakeMachine(t);
  pi.write('/sys/fs/cgroup/cgroup.controllers', 'cpuset cpu io pids\n');
  t.match(validateMachine(observeMachine(pi), options).refusals, [/controllers memory.*cgroup_disable/]);
  pi.write('/proc/device-tree/model', 'Raspberry Pi 4 Model B');
  t.match(validateMachine(observeMachine(pi), options).refusals, [/cgroup_enable=memory .*cmdline\.txt/]);

  const withFirewalld = fakeMachine(t, { answers: { 'systemctl is-active': { status: 0 } } });
  t.match(validateMachine(observeMachine(withFirewalld), options).refusals, [/install the package nftables/]);
});

t.test('a network of the host in the range of pods is refused, unless a cluster can avoid it', async (t) => {
  const hotspot = observeMachine(fakeMachine(t, { networks: ['10.42.0.0/24'] }));
  const check = (more: Partial<MachineOptions>) =>
    validateMachine(hotspot, { ...requested, hasEngine: true, ...more });
  t.match(check({}), { refusals: { length: 0 }, hints: [/10\.42\.0\.0\/24.*chooses another range/] });
  t.match(check({ isJoining: true }).refusals, [/would lose it.*cluster\.network\.pods/]);
  t.match(check({ ranges: { pods: '10.40.0.0/14' } }).refusals, [/10\.40\.0\.0\/14/]);
  t.same(check({ isJoining: true, ranges: { pods: '10.43.0.0/16' } }).refusals, []);
  t.same(check({ isJoining: true, isUpgrade: true }).refusals, []);
});

t.test('a node with containers is refused if somebody else has the port or name of its tunnel', async (t) => {
  for (const [file, text, message] of [
    [
      '/proc/net/udp',
      'sl local_address\n  12: 00000000:CA6C 00000000:0000 07\n',
      /51820 .*another ListenPort/,
    ],
    ['/sys/class/net/trivet0/mtu', '1500', /trivet0 does not belong/],
  ] as const) {
    const machine = fakeMachine(t);
    machine.write(file, text);
    t.match(validateMachine(observeMachine(machine), { ...requested, hasEngine: true }).refusals, [message]);
    t.same(validateMachine(observeMachine(machine), { ...requested, containers: false }).refusals, []);
  }
});
