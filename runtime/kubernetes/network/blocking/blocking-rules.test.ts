/** Tests the rules that every node has, in a network namespace without a way out. */
import { once } from 'node:events';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { startMachines, whyNoMachines } from '../testing/machines.ts';
import { blockingRules } from './blocking-rules.ts';

/** Sends a router advertisement on the pod's link. Node.js has no raw sockets. */
const advertise = `use Socket qw(:all);
socket(my $s, AF_INET6, SOCK_RAW, 58) or die $!;
setsockopt($s, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255);
send($s, pack("CCnCCnNN", 134, 0, 0, 0, 0, 600, 0, 0), 0, pack_sockaddr_in6(0, inet_pton(AF_INET6, "ff02::1"))) or die $!;`;
const runPerl = "require('node:child_process').execFileSync('perl', ['-e', process.argv[1]])";

t.test('a pod cannot become the IPv6 router of its node', { skip: whyNoMachines() }, async (t) => {
  const machines = await startMachines(t, [
    { addresses: [], pods: [{ pods: '10.42.1.0/24', node: '10.42.1.1' }] },
  ]);
  const node = machines[0]!;
  await node.startPod('a');
  // The network plugin sets this to 0, but the links of earlier versions have 1.
  await node.run('for file in /proc/sys/net/ipv6/conf/pod*/accept_ra; do echo 1 >$file; done');
  const advertiseFrom = async (address: string): Promise<void> => {
    await node.run(`ip -n a -6 address flush dev eth0 && ip -n a address add ${address}/64 dev eth0 nodad`);
    t.same(await once(await node.runInPod('a', runPerl, [advertise]), 'exit'), [0, null]);
  };
  await node.ask({ operation: 'nft', input: blockingRules([], []) });
  await advertiseFrom('fe80::a');
  await node.run('nft delete table inet trivet-blocked');
  await advertiseFrom('fe80::b');
  await until('the kernel accepts the router without the rules', () =>
    node.run('ip -6 route | grep "via fe80::b"'),
  );
  t.notMatch(await node.run('ip -6 route'), /via fe80::a/);
});
