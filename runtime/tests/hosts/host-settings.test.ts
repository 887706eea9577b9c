/** Tests the network of pods beside the settings and programs of ordinary Linux hosts. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { rememberingChain } from '../../kubernetes/network/services/service-rules.ts';
import { startLab } from '../../kubernetes/network/testing/lab.ts';
import { whyNoMachines } from '../../kubernetes/network/testing/machines.ts';
import { removeFirewallEntries, updateFirewall } from '../../machine/install/firewall/update-firewall.ts';
import { dropUnreadableTables } from '../../machine/install/own-tables.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { until } from '../../testing/until.ts';
import { allPaths, hostOf, needs, type Site, startSite } from './testing/site.ts';

t.setTimeout(600_000);
const options = { skip: whyNoMachines() };
/** On Debian 12, this is version 1.0.6. The nodes have that of Debian 13. */
const hostNft = '/usr/sbin/nft';
const isOld = / v1\.(0\.|1\.[01] )/.test(
  spawnSync(hostNft, ['--version'], { encoding: 'utf8' }).stdout ?? '',
);

/** Returns a host with these empty files, whose programs are those of the node, except for `hostNft`. */
function hostWith(t: Test, site: Site, files: readonly string[]) {
  const root = t.testdir();
  for (const file of files) {
    mkdirSync(path.dirname(root + file), { recursive: true });
    writeFileSync(root + file, '');
  }
  const inside = ['--mount'];
  const commands: Readonly<Record<string, readonly string[]>> = {
    [hostNft]: [hostNft],
    [`${installPaths.engine}/bin/nft`]: [...inside, '/usr/sbin/nft'],
    iptables: [...inside, '/usr/sbin/iptables-nft'],
    ip6tables: [...inside, '/usr/sbin/ip6tables-nft'],
  };
  return hostOf(site, root, (program) => commands[program] ?? null);
}

t.test('the host’s nft accepts the rules, and can list, save and load them', options, async (t) => {
  const site = await startSite(t, { nft: hostNft, blocked: () => ['peers'] });
  const { node } = site;
  t.match(
    await node.runInNetwork(hostNft, ['list', 'map', 'ip', 'trivet-services', 'clients']),
    /10\.42\.1\.2 \./,
  );
  await node.runInNetwork(hostNft, ['-f', '-'], rememberingChain('ip6', 60));
  const saved = await node.runInNetwork(hostNft, ['list', 'ruleset']);
  t.match(saved, /ip6 trivet-services/);
  await t.resolves(node.runInNetwork(hostNft, ['-f', '-'], `flush ruleset\n${saved}`));
  await until('the agent replaces the copy', () =>
    site.warnings.some((line) => line.includes('removed rules')),
  );
  await site.untilOpen();
  const counters = async () =>
    (await node.run('grep ^Udp: /proc/net/snmp')).split('\n').map((line) => line.split(' '));
  const [names = [], before = []] = await counters();
  await until('a probe has arrived', async () => (await counters())[1]?.join() !== before.join());
  t.equal((await counters())[1]?.[names.indexOf('InCsumErrors')], '0', 'the rules keep the probes intact');
});

t.test('a node beside other programs', options, async (t) => {
  const site = await startSite(t, { blocked: () => ['peers'] });
  const { node, other, outside } = site;

  await t.test(
    'tables on which the host’s nft crashes are deleted',
    { skip: !isOld && 'needs nft before 1.1.2' },
    async (t) => {
      await t.rejects(node.runInNetwork(hostNft, ['list', 'ruleset']));
      await node.run('nft add table ip other');
      const host = hostWith(t, site, [hostNft, `${installPaths.engine}/bin/nft`]);
      dropUnreadableTables(host);
      t.same(host.run(hostNft, ['list', 'ruleset']).output, 'table ip other {\n}\n');
      await site.untilOpen();
    },
  );

  for (const command of [
    'flush ruleset',
    'flush table ip trivet-services',
    'delete table inet trivet-blocked',
  ])
    await t.test(`the rules return after "nft ${command}"`, async (t) => {
      await until('the rules are whole', () => node.run('nft list table inet trivet-blocked | grep 7443'));
      await node.run(`nft ${command}`);
      await site.untilOpen(20);
      t.ok(
        await until(
          'peers are blocked',
          () => node.run('nft list table inet trivet-blocked | grep 7443'),
          20,
        ),
      );
    });

  await t.test('Docker’s policy is reported, and then passed only by pods', async (t) => {
    await node.run('iptables-nft -P FORWARD DROP; iptables-nft -A FORWARD -d 192.0.2.1 -j DROP');
    const before = await node.run('iptables-nft -S');
    t.equal(await site.openPaths(), 'dns');
    await site.untilReported(/cannot reach each other.*chain FORWARD of the table ip filter/);
    t.ok(site.repairs > 0);
    const host = hostWith(t, site, []);
    t.match(updateFirewall(host, needs, 'all').join(' '), /entries in iptables/);
    await site.untilOpen();
    const rules = await node.run('iptables-nft -S');
    t.match(rules, /192\.0\.2\.1\/32 -j DROP\n-A FORWARD -j TRIVET-FORWARD/);
    t.notMatch(rules, /TRIVET-INPUT/);
    updateFirewall(host, needs, 'all');
    t.equal(await node.run('iptables-nft -S'), rules);
    await outside.run('ip route add 10.42.1.0/24 via 192.168.77.1');
    t.match(await outside.get('10.42.1.2:8080'), /timed out/, 'the network cannot reach a pod directly');

    await node.run(
      'iptables-nft -P INPUT DROP; iptables-nft -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT',
    );
    await site.untilReported(/cannot reach the cluster’s DNS.*chain INPUT/);
    updateFirewall(host, needs, 'all');
    await site.untilOpen();
    await node.run('iptables-nft -P INPUT ACCEPT; iptables-nft -D INPUT 1');
    removeFirewallEntries(host);
    t.equal(await node.run('iptables-nft -S'), before);
    await node.run('iptables-nft -P FORWARD ACCEPT');
  });

  await t.test('a closed tunnel, and forwarding that is off, are reported', async (t) => {
    const closed =
      'table inet closed { chain in { type filter hook input priority 0; udp dport 51820 drop; }; }';
    await other.run(`echo '${closed}' | nft -f -`);
    await site.untilReported(/cannot reach the node node-2\. Allow UDP port 51820/);
    await other.run('nft delete table inet closed');
    await node.run('echo 0 >/proc/sys/net/ipv4/ip_forward');
    await site.untilReported(/switched off forwarding/);
    await node.run('echo 1 >/proc/sys/net/ipv4/ip_forward');
    await site.untilOpen();
    t.notMatch(await node.run('nft list tables'), /trivet-trace/);
  });
});

t.test('pods get IPv4 on a host whose IPv6 is switched off', options, async (t) => {
  const site = await startSite(t, { prepareMachine: (machine) => machine.disableIPv6() });
  t.same(await site.node.startPod('late'), ['10.42.1.4']);
  t.equal(await site.openPaths(), allPaths);
  t.same(
    site.warnings.filter((line) => line.includes('could not')),
    [],
  );
});

t.test(
  'the host keeps the IPv6 routers that it has learned, and takes no pod for one',
  options,
  async (t) => {
    const { machines, outside } = await startLab(t);
    const [node] = machines;
    const advertise = `use Socket qw(:all);
socket(my $s, AF_INET6, SOCK_RAW, 58) or die $!;
setsockopt($s, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255);
send($s, pack("CCnCCnNN", 134, 0, 0, 0, 0, 600, 0, 0), 0, pack_sockaddr_in6(0, inet_pton(AF_INET6, "ff02::1"))) or die $!;`;
    const route = () => node.run('ip -6 route show default');
    const learn = () =>
      until('the host has a router', async () => {
        await outside.runInNetwork('perl', ['-e', advertise]).catch(() => {});
        return (await route()).includes('proto ra');
      });
    await learn();
    await node.startPod('a');
    t.match(await route(), /via fe80::.* proto ra/);
    await node.run('ip -6 route delete default');
    await t.resolves(learn());
    t.equal(await node.run('cat /proc/sys/net/ipv6/conf/pod???????????/accept_ra'), '0');
  },
);
