/** Runs the second uplink with Debian's systemd-networkd, between a pod and a namespace for the world. */
import t from 'tap';
import { cannotChangeOwners } from '../../../image/builder/native/testing/namespaces.ts';
import { readSettings, settingsFiles } from '../../config/machine/read-settings.ts';
import { uplinkNetworkFile, uplinkNetworkName } from '../../config/machine/uplink-files.ts';
import { statusFile, uplinkProblems } from '../../machine/uplink/uplink-status.ts';
import { openDebianMachine, rootFiles } from './testing/debian-machine.ts';

const [site, mobile, server, member] = ['192.168.1.11', '192.168.8.100', '203.0.113.10', '10.9.0.1'];
const settings = `network:
  interfaces: [{ name: eth0, dhcp: false, addresses: [${site}/24], gateway: 192.168.1.1 }]
  secondUplink: { link: eth1, probes: ["${server}:80"] }`;
const wiring = `ip netns add world; ip netns add pod
ip link add eth0 type veth peer name router netns world
ip link add eth1 type veth peer name stick netns world
ip link add pod0 up type veth peer name eth0 netns pod
for pair in router=192.168.1.1/24 stick=192.168.8.1/24 lo=${server} lo=${member}; do
  ip -n world address add \${pair#*=} dev \${pair%=*}; ip -n world link set \${pair%=*} up
done
ip address add 10.42.0.1/24 dev pod0; ip -n pod address add 10.42.0.2/24 dev eth0
ip -n pod link set eth0 up; ip -n pod route add default via 10.42.0.1
echo 1 >/proc/sys/net/ipv4/ip_forward
nft 'table ip pods { chain out { type nat hook postrouting priority 100; ip saddr 10.42.0.2 masquerade; }; }'
nft -f ${rootFiles}/usr/lib/trivet/uplink/firewall.nft
mkdir -p /run/trivet-uplink /run/systemd/netif; chown 998:998 /run/systemd/netif; touch /run/leases`;
const leases = `interface stick\nstart ${mobile}\nend ${mobile}\nlease_file /run/leases\npidfile /run/dhcp.pid
option subnet 255.255.255.0\noption router 192.168.8.1\noption dns 192.168.8.1\n`;
/** Tells each client its address. Port 81 keeps connections open. */
const servers = `for (const port of [53, 80, 81, 7443])
  net.createServer((s) => s.on("error", () => {})[port === 81 ? "write" : "end"](String(s.remoteAddress))).listen(port, "0.0.0.0");
let last;
dgram.createSocket("udp4", (_, { address }) => address !== last && console.log("udp from", (last = address))).bind(82);`;
const stream = `const s = dgram.createSocket("udp4"); setInterval(() => s.send("x", 82, "${server}", () => {}), 200)`;
const lasting = `const s = net.connect(81, "${server}", () => console.log("lasting open"));
s.on("error", (e) => console.log("lasting", e.code)); setInterval(() => s.write("x"), 200)`;
const call = (file: string, code: string): string =>
  `node -e 'import("${import.meta.resolve(`../../${file}`)}").then((m) => ${code})'`;

t.setTimeout(600_000);
await t.test('the second uplink', { skip: cannotChangeOwners, timeout: 600_000 }, async (t) => {
  const { sh, write, start, until, log } = await openDebianMachine(t);
  const ask = (host: string, port = 80, from = '') =>
    sh(`${from && `ip netns exec ${from}`} busybox nc -w 3 ${host} ${port}`).catch(() => 'nothing');
  const problems = async () =>
    uplinkProblems(await sh(`cat ${statusFile}`))
      .map(({ code }) => code)
      .join() || 'none';
  const startService = () => start(call('machine/uplink/run-uplink.ts', 'm.runUplink(300)'));
  await sh(wiring);
  for (const { path, content } of settingsFiles(readSettings(settings, 'm').settings))
    await write(path, content);
  await write('/run/dhcp.conf', leases);
  await write('/run/systemd/resolve/resolv.conf', 'nameserver 192.168.1.1\nnameserver 192.168.1.2\n');
  await write('/run/systemd/networkd.conf', await sh(`cat ${rootFiles}/../../units/networkd.conf.d/*`));
  start('ip netns exec world busybox udhcpd -f -a 1 /run/dhcp.conf');
  for (const where of ['', 'ip netns exec world']) start(`${where} node -e '${servers}'`);
  const networkd = start('systemd-networkd');
  await until(() => ask(server), /192/);
  start(`ip netns exec pod node -e '${stream}'`);
  const service = startService();

  await t.test('stands by, hidden from the cluster', async (t) => {
    await until(problems, /^none$/);
    t.strictSame([await ask(server), await ask(server, 80, 'pod')], [site, site]);
    const networks = await sh(
      call('cluster/network/machine-networks.ts', 'console.log(m.machineNetworks())'),
    );
    t.match(networks, /^(?!.*192\.168\.8).*192\.168\.1\.0/s);
  });

  await t.test("takes over when the site's router has no internet, but only for the internet", async (t) => {
    await sh(
      `ip netns exec world nft 'table ip outage { chain in { type filter hook input priority 0; iifname router ip daddr ${server} tcp dport 80 drop; }; }'`,
    );
    await until(problems, /^SecondUplinkInUse$/);
    t.strictSame([await ask(server), await ask(server, 80, 'pod')], [mobile, mobile]);
    t.strictSame(
      [await ask(member), await ask(member, 80, 'pod'), await ask(server, 7443)],
      [site, site, site],
    );
    t.match(await sh('cat /run/systemd/resolved.conf.d/*'), /^DNS=192.168.1.1 192.168.8.1$/m);
    t.equal(await ask('192.168.8.1', 53), mobile);
    await until(log, /udp from 192.168.8.100/);
  });

  await t.test('lets nobody in', async (t) => {
    t.strictSame(
      [await ask(site, 7443, 'world'), await ask(mobile, 7443, 'world')],
      ['192.168.1.1', 'nothing'],
    );
  });

  await t.test('stays in use when its service restarts', async (t) => {
    service.kill('SIGKILL');
    await sh(`rm ${statusFile}`);
    startService();
    t.equal(await until(problems, /^(none|Second)/), 'SecondUplinkInUse');
  });

  await t.test('gives back all connections', async (t) => {
    start(`node -e '${lasting}'`);
    await until(log, /lasting open/);
    await sh('ip netns exec world nft delete table ip outage');
    await until(problems, /^none$/);
    t.equal(await ask(server), site);
    t.equal(await sh('cat /run/systemd/resolved.conf.d/*'), '');
    await until(log, /lasting (ECONNRESET|EPIPE)/);
    await until(log, /udp from 192.168.8.100.*udp from 192.168.1.11/s);
  });

  await t.test('takes over when the cable is pulled, also with the fixed address of a modem', async (t) => {
    await sh('ip -n world link set router down');
    await until(problems, /^SecondUplinkInUse$/);
    t.strictSame([await ask(server), await ask(member)], [mobile, 'nothing']);
    const assigned = { address: '192.168.8.77/30', gateway: '192.168.8.1', mtu: '1400' };
    await write(`/run/systemd/${uplinkNetworkName}`, uplinkNetworkFile('eth1', assigned));
    networkd.kill('SIGHUP');
    await until(() => ask(server, 80, 'pod'), /192.168.8.77/);
  });

  await t.test('is reported when it is missing', async (t) => {
    await sh('ip link delete eth1');
    t.ok(await until(problems, /^SecondUplinkDown$/));
    t.notMatch(log(), /Unknown key|Failed to parse|Invalid/);
  });
});
