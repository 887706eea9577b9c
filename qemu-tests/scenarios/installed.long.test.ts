/**
 * A stock Debian joins a cluster of two appliance machines with one command, runs a pod, and is as before
 * after `trivet uninstall`. The machine has a VPN named `wg0`, which must stay as it is.
 */
import path from 'node:path';
import t from 'tap';
import { readStatus, waitForCluster, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { trivet } from '../trivet-command.ts';
import {
  addStockDebian,
  compareInventory,
  runIn,
  takeInventory,
  waitForShell,
} from './testing/foreign-machine.ts';
import { patiently } from './testing/operated-site.ts';
import { buildVariant, formingLimitSeconds, stageLab } from './testing/stage.ts';

t.setTimeout(9_000_000);

// Only the stock Debian runs containers. They would slow down the emulated appliances.
const image = openImage(
  await buildVariant(t, [
    [/^( +expect: ).*$/m, '$12'],
    [/^target: cloud$/m, 'target: cloud\nnode: { containers: off }'],
  ]),
);
const lab = stageLab(t, image, { direct: true, memoryMebibytes: 768 });
const gateway = await lab.addGateway(3);
const out = path.join(lab.directory, 'bin');
await trivet(['binary', '--engine', '--out', out]);
const files = ['trivet-x86_64', 'trivet-engine-x86_64.tar.gz'].map((name) => path.join(out, name));
const appliances = [await lab.addMachine(), await lab.addMachine()] as [Machine, Machine];
const debian = await addStockDebian(lab, files);
await Promise.all(lab.machines.map((machine) => machine.powerOn()));
await waitForCluster(appliances, formingLimitSeconds);
await waitForShell(debian);
await runIn(
  debian,
  'ip link add wg0 type wireguard && ip address add 198.51.100.1/24 dev wg0 && ip link set wg0 mtu 1300 up',
);
const describeVpn = (): Promise<string> => runIn(debian, 'ip address show wg0 && ip route show dev wg0');
const vpn = await describeVpn();

const command = '/root/files/trivet-x86_64 install --cluster trivet --secret -';
const engine = '--engine /root/files/trivet-engine-x86_64.tar.gz --timeout 2400';
const secret = 'change-me-before-anything-real';

await t.test('a machine with K3s is refused, and nothing is written', async (t) => {
  await takeInventory(debian);
  await runIn(debian, 'systemd-run --unit=k3s sleep infinity');
  await t.rejects(runIn(debian, `echo ${secret} | ${command} 2>&1`), {
    message: /K3s .*Nothing was changed/s,
  });
  await runIn(debian, 'systemctl stop k3s');
  t.equal(await compareInventory(debian), '');
});

await t.test('a machine on which the port of the tunnel is in use is refused', async (t) => {
  await runIn(debian, 'systemd-run --unit=vpn --socket-property=ListenDatagram=51820 sleep infinity');
  await t.rejects(runIn(debian, `echo ${secret} | ${command} ${engine} 2>&1`), {
    message: /UDP port 51820 is in use.*Nothing was changed/s,
  });
  await runIn(debian, 'systemctl stop vpn.socket');
});

await t.test('a stock Debian joins two appliance machines with one command', { bail: true }, async (t) => {
  t.match(await runIn(debian, `echo ${secret} | ${command} ${engine} 2>&1`), /is a member of trivet/);
  await waitForHa(appliances, { limitSeconds: formingLimitSeconds });
  // The agent keeps the secret until it has seen that the cluster stores the key.
  await t.resolves(
    waitUntil({ what: 'the secret is gone', limitSeconds: 300, pauseMilliseconds: 5_000 }, async () =>
      (await runIn(debian, 'cat /etc/trivet/*.yaml')).includes(secret) ? null : true,
    ),
    'the secret is removed after it was used',
  );
});

await t.test('the new member runs a pod', async (t) => {
  const [forward] = gateway.forwards;
  const keys = copyOperatorKey(lab.directory);
  const kubeconfig = await patiently('there is a kubeconfig', () =>
    writeKubeconfig(forward!, path.join(lab.directory, 'kubeconfig'), keys),
  );
  const { nodes } = await readStatus(appliances[0]);
  const node = nodes.find(({ name }) => name.startsWith('debian'))?.name ?? '';
  await patiently('its Node is ready', () =>
    kubectl(kubeconfig, ['wait', '--for=condition=Ready', `node/${node}`]),
  );
  const spec = { spec: { nodeName: node } };
  const words = [
    '--image=trivet.local/pause:1',
    '--image-pull-policy=Never',
    `--overrides=${JSON.stringify(spec)}`,
  ];
  await kubectl(kubeconfig, ['run', 'guest', ...words]);
  await kubectl(kubeconfig, ['wait', '--for=condition=Ready', 'pod/guest', '--timeout=1800s']);
  t.match(await runIn(debian, 'ip -oneline link'), /pod[0-9a-f]{11}/);
  const wg = '/usr/local/lib/trivet/engine/bin/wg show';
  t.equal(await runIn(debian, `${wg} trivet0 listen-port; ${wg} wg0 public-key`), '51820\n(none)\n');
  t.equal(await describeVpn(), vpn);
  t.match(await runIn(debian, '/usr/local/lib/trivet/engine/bin/nft list tables'), /ip trivet-services/);
  t.match(await runIn(debian, '/usr/local/lib/trivet/engine/bin/nft list table inet trivet-blocked'), /7443/);
});

await t.test('trivet uninstall leaves nothing behind', async (t) => {
  const output = await runIn(debian, 'trivet uninstall --leave --delete-data 2>&1');
  t.match(output, /Trivet was removed from this machine\.\n$/);
  t.equal(await compareInventory(debian), '');
  t.equal(await describeVpn(), vpn);
  const limitSeconds = formingLimitSeconds;
  await waitUntil({ what: 'the cluster has two nodes', limitSeconds }, async () =>
    (await readStatus(appliances[0])).nodes.length === 2 ? true : null,
  );
});
