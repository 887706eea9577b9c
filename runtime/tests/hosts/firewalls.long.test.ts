/** Runs Debian's ufw and firewalld in the network of a node. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { openCache } from '../../../image/base/cache/cache.ts';
import { unpackPackages } from '../../../image/builder/packages/unpack.ts';
import { providePackages } from '../../../image/local/up/node-programs.ts';
import { whyNoMachines } from '../../kubernetes/network/testing/machines.ts';
import { publish } from '../../kubernetes/network/testing/published.ts';
import { removeFirewallEntries, updateFirewall } from '../../machine/install/firewall/update-firewall.ts';
import { requireSuccess } from '../../machine/install/machine.ts';
import { until } from '../../testing/until.ts';
import { hostOf, needs, type Site, startSite } from './testing/site.ts';

t.setTimeout(1_800_000);
const options = { skip: whyNoMachines(), timeout: 900_000 };
const packages = 'base-files base-passwd dash coreutils grep sed procps ufw firewalld dbus-daemon'.split(' ');
const busConfig = `<busconfig><listen>unix:path=/run/dbus/system_bus_socket</listen><policy context="default">
<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>`;

/** Returns a copy of Debian's files, with the steps of the packages' scripts that the firewalls need. */
async function makeRoot(t: Test): Promise<string> {
  const cache = openCache();
  const tree = await unpackPackages(cache, await providePackages(cache, packages), 'image-trees');
  const root = path.join(mkdtempSync(path.join(tmpdir(), 'firewall-')), 'root');
  t.teardown(() => rmSync(path.dirname(root), { recursive: true }));
  execFileSync('cp', ['--archive', tree, root]);
  const at = (name: string): string => path.join(root, name);
  for (const name of ['passwd', 'group'])
    cpSync(at(`usr/share/base-passwd/${name}.master`), at(`etc/${name}`));
  for (const name of [
    'ufw.conf',
    ...['before', 'after', 'user'].flatMap((one) => [`${one}.rules`, `${one}6.rules`]),
  ])
    cpSync(at(`usr/share/ufw/${name.endsWith('.rules') ? 'iptables/' : ''}${name}`), at(`etc/ufw/${name}`));
  for (const name of ['iptables', 'ip6tables'].flatMap((one) => [one, `${one}-restore`, `${one}-save`]))
    symlinkSync('xtables-nft-multi', at(`usr/sbin/${name}`));
  mkdirSync(at('run/dbus'));
  writeFileSync(at('etc/bus.conf'), busConfig);
  return root;
}

/** Returns the words that start a program in `root`. Its mounts end with the program. */
function inside(root: string): readonly string[] {
  const script = `mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" "$@"`;
  return ['unshare', '--mount', 'sh', '-c', script, root];
}

async function prepare(t: Test) {
  const root = await makeRoot(t);
  const site = await startSite(t);
  const state = { hasFirewalld: false };
  const host = hostOf(site, root, (program) =>
    program === 'systemctl' ? [String(state.hasFirewalld)] : [...inside(root), program],
  );
  for (const port of [7443, 7444, 9000]) await site.node.serve('host', '', port);
  const run = (line: string) => requireSuccess(host, 'sh', ['-c', line]);
  return { root, site, host, state, run };
}

/** Returns the host's ports that the network reaches, and those that a pod reaches. */
async function reachable({ node, outside }: Site): Promise<readonly string[]> {
  const ports = [7443, 7444, 9000];
  const getters = [
    (port: number) => outside.get(`192.168.77.1:${port}`),
    (port: number) => node.get(`192.168.77.1:${port}`, 'client'),
  ];
  return await Promise.all(
    getters.map(async (get) => {
      const answers = await Promise.all(ports.map(get));
      return ports.filter((_, index) => answers[index]?.startsWith('host')).join(' ');
    }),
  );
}

/** Resolves when each node passes a client to the other node's pod with its address. */
async function untilClientsShow(
  { client, node, other, outside }: Site,
  ...prefixes: string[]
): Promise<void> {
  for (const [index, machine] of [other, node].entries()) {
    const externalIPs = prefixes.map((prefix) => `${prefix}${index + 1}`);
    const annotations = { 'trivet/client-address': 'true' };
    const ports = [[80, 8080, 'TCP']] as const;
    const setPods = await publish(client, `shown-${index}`, { annotations, externalIPs, ports });
    await setPods(await machine.startPod('shown'));
    for (const host of externalIPs) {
      const ask = () => outside.get(host.includes(':') ? `[${host}]` : host);
      await until(`the client of ${host} shows`, async () => /^shown .*77(\.|::)9]$/.test(await ask()), 60);
    }
  }
}

const withRefusedPort = { ...needs, tcpPorts: [7443, 7444] };

t.test('ufw lets pods pass, and keeps all else closed', options, async (t) => {
  const { site, host, run } = await prepare(t);
  t.ok(await site.isPodExposed(), 'without a firewall');
  run('ufw logging off; ufw deny 7444/tcp && ufw --force enable');
  const before = run('ufw show added');
  await site.untilReported(/cannot reach the cluster’s DNS.*table ip filter/);
  t.match(updateFirewall(host, withRefusedPort, 'all').join(' '), /entries in ufw.*7443\/tcp.*51820\/udp/);
  await site.untilOpen();
  t.same(await reachable(site), ['7443', '7443']);
  t.notOk(await site.isPodExposed());
  // The entries name the real IPv6 range of pods, which the simulated machines do not have.
  await t.resolves(untilClientsShow(site, '192.168.77.'));
  run('ufw deny from 192.168.77.9');
  updateFirewall(host, withRefusedPort, 'all');
  t.same(await reachable(site), ['', '7443'], 'a later refusal holds too');
  run('ufw delete deny from 192.168.77.9; ufw default reject routed; ufw deny from 2001:db8::9');
  updateFirewall(host, withRefusedPort, 'all');
  await site.untilOpen();

  const commands: string[] = [];
  const noting: typeof host = {
    ...host,
    run: (program, words) =>
      (commands.push([program, ...words].join(' ')) && null) || host.run(program, words),
  };
  updateFirewall(noting, withRefusedPort, 'all');
  t.same(
    commands.filter((line) => line.startsWith('ufw')),
    ['ufw show added'],
    'a repetition changes nothing',
  );
  run('ufw delete deny from 2001:db8::9; ufw reload');
  await site.untilOpen();
  updateFirewall(host, { ...needs, tcpPorts: [9000] }, 'all');
  t.same(await reachable(site), ['9000', '9000']);
  updateFirewall(host, needs, 'pods');
  t.same(await reachable(site), ['', '']);
  removeFirewallEntries(host);
  t.equal(run('ufw show added'), before);
  t.notMatch(run('iptables -S; ls /etc/ufw/applications.d'), /trivet|pod\+/i);
});

t.test('firewalld lets pods pass, and keeps all else closed', options, async (t) => {
  const { root, site, host, state, run } = await prepare(t);
  const start = (line: string) => {
    const [program = '', ...words] = [...inside(root), ...line.split(' ')];
    const child = site.node.spawnInNetwork(program, words);
    t.teardown(() => void child.kill());
    return child;
  };
  start('dbus-daemon --nofork --config-file=/etc/bus.conf');
  await until('the bus listens', () => host.run('test', ['-S', '/run/dbus/system_bus_socket']).status === 0);
  start('firewalld --nofork --nopid');
  await until('firewalld runs', () => host.run('firewall-cmd', ['--state']).status === 0, 120);
  state.hasFirewalld = true;
  run(
    `firewall-cmd --add-rich-rule='rule port port=7444 protocol=tcp reject' && firewall-cmd --add-port=1234/udp`,
  );
  const describe = () =>
    run(
      'firewall-cmd --list-all-zones; firewall-cmd --permanent --list-all-zones; firewall-cmd --permanent --get-policies',
    );
  const before = describe();
  await site.untilReported(/cannot reach the cluster’s DNS.*table inet firewalld/);

  t.match(updateFirewall(host, withRefusedPort, 'all').join(' '), /entries in firewalld/);
  await site.untilOpen();
  t.same(
    await reachable(site),
    ['7443', '7443'],
    'the refusal that was not permanent has outlasted the reload',
  );
  t.notOk(await site.isPodExposed());
  await t.resolves(untilClientsShow(site, '192.168.77.', 'fd77::'));
  const withEntries = describe();
  updateFirewall(host, withRefusedPort, 'all');
  t.equal(describe(), withEntries);
  removeFirewallEntries(host);
  t.equal(describe(), before);
  t.equal(await site.openPaths(), 'service nodePort', 'firewalld itself accepts translated connections');

  updateFirewall(host, needs, 'all');
  run('firewall-cmd --reload');
  await site.untilOpen();
  t.same(await reachable(site), ['7443', '7443']);
  state.hasFirewalld = false;
  removeFirewallEntries(host);
  t.notMatch(
    run('firewall-offline-cmd --list-all-zones; firewall-offline-cmd --get-policies'),
    /7443|trivet/,
  );
});
