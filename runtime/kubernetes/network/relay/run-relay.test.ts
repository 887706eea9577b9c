/** Tests that pods see clients that have reached another node, with the rules in a real kernel. */
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { type Lab, type LabOptions, startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';
import { askDatagrams, publish, serveDatagrams } from '../testing/published.ts';

t.setTimeout(280_000);
const options = { skip: whyNoMachines(), timeout: 240_000 };
const annotations = { 'trivet/client-address': 'true' };
const externalIPs = ['192.168.77.1', '192.168.77.2', '192.168.77.3', 'fd77::1', 'fd77::2'];
const ports = [
  [80, 8080, 'TCP'],
  [514, 5140, 'UDP'],
] as const;
/** It is often older than the one of images. */
const hostNft = '/usr/sbin/nft';
const strictFilter = 'echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter';

/** Returns functions that wait for an answer to the outside machine. */
function clientOf({ outside }: Lab) {
  return {
    tcp: (address: string, answer: string) =>
      until(`${address} answers ${answer}`, async () => (await outside.get(address)) === answer, 30),
    udp: (host: string, answer: string) =>
      until(
        `${host} answers ${answer}`,
        async () => (await askDatagrams(outside, [host], { to: 514, from: 5000 })) === answer,
        30,
      ),
  };
}

t.test('a pod sees the client behind another node', options, async (t) => {
  const prepareMachine: LabOptions['prepareMachine'] = (machine) => machine.run(strictFilter);
  const lab = await startLab(t, { prepareMachine, nodeCount: 3 });
  const { client, machines, outside, warnings } = lab;
  const [first, second] = machines;
  const { tcp, udp } = clientOf(lab);
  const [a, b] = [await first.startPod('a'), await second.startPod('b')];
  await serveDatagrams(first, 'a', 5140);
  await serveDatagrams(second, 'b', 5140);
  const setPods = await publish(client, 'web', { annotations, ports, externalIPs });
  await setPods(b);
  await (await publish(client, 'plain', { annotations: {}, ports: [[81, 8080, 'TCP']], externalIPs }))(b);

  for (const node of [1, 2, 3]) await t.resolves(tcp(`192.168.77.${node}:80`, 'b [::ffff:192.168.77.9]'));
  await t.resolves(tcp('[fd77::1]:80', 'b [fd77::9]'));
  await t.resolves(udp('192.168.77.1', 'b 5140 192.168.77.9'));
  await t.resolves(udp('fd77::1', 'b 5140 fd77::9'));
  await t.resolves(tcp('192.168.77.1:81', 'b [::ffff:10.42.1.1]'), 'other Services keep their behaviour');
  t.equal(await first.get('192.168.77.1:80', 'a'), `b [::ffff:${a[0]}]`, 'pods keep their address');
  t.equal(await first.get('192.168.77.1:80'), 'b [::ffff:10.42.1.1]', 'and so do programs of the node');
  t.equal(
    await askDatagrams(outside, externalIPs.slice(0, 3), { to: 514 }),
    Array(3).fill('b 5140 192.168.77.9').join(),
    'one socket gets the answers of three nodes, each from its address',
  );

  for (const [host, seen] of [
    ['192.168.77.1', '192.168.77.9'],
    ['fd77::1', 'fd77::9'],
  ] as const) {
    for (const bytes of [1_300, 1_360, 1_400, 1_450, 4_000])
      t.equal(await askDatagrams(outside, [host], { to: 514, bytes }), `b 5140 ${seen}`, `${bytes} bytes`);
    writeFileSync(path.join(second.directory, 'pages/b/large'), Buffer.alloc(1_000_000));
    const url = `http://${host.includes(':') ? `[${host}]` : host}/large`;
    t.equal(await outside.run(`wget -q -T 10 -O - ${url} | wc -c`), '1000000');
  }

  await first.run('ip route add 192.168.77.9 dev eth0 mtu lock 1000');
  t.equal(
    await outside.run('wget -q -T 10 -O - http://192.168.77.1/large | wc -c'),
    '1000000',
    'a narrow way',
  );

  await setPods(a);
  await t.resolves(udp('192.168.77.1', 'a 5140 192.168.77.9'), 'a sender follows the pod to its own node');
  await t.resolves(udp('192.168.77.3', 'a 5140 192.168.77.9'));
  await setPods(b);
  await t.resolves(udp('192.168.77.3', 'b 5140 192.168.77.9'), 'and from one other node to the next');
  await setPods(a, b);
  for (const name of ['a', 'b']) await t.resolves(tcp('192.168.77.1:80', `${name} [::ffff:192.168.77.9]`));
  t.same(warnings, []);
});

t.test('connections take the plain tunnel while the relay does not work', options, async (t) => {
  const lab = await startLab(t, existsSync(hostNft) ? { nft: hostNft } : {});
  const [, second] = lab.machines;
  const { tcp, udp } = clientOf(lab);
  const b = await second.startPod('b');
  await serveDatagrams(second, 'b', 5140);
  const sees = async (address: string) => {
    await tcp('192.168.77.1:80', `b [::ffff:${address}]`);
    await udp('192.168.77.1', `b 5140 ${address}`);
  };
  // The previous release has this rule for all links whose names begin like those of pods.
  const previousRules = `table inet previous { chain in { type filter hook prerouting priority raw;
    iifname "pod*" fib saddr . iif oif missing drop; }; }`;
  await second.writeRules(previousRules);
  await (await publish(lab.client, 'web', { annotations, ports, externalIPs }))(b);
  await t.resolves(sees('10.42.1.1'), 'a node with the previous release');
  await second.writeRules('delete table inet previous');
  await t.resolves(sees('192.168.77.9'), 'after its update, also for a sender that began before');
  await second.writeRules(previousRules);
  await t.resolves(sees('10.42.1.1'), 'after its rollback');
  await second.writeRules('delete table inet previous');
  await second.run(
    'nft delete table inet trivet-relay; ip link delete pod00000000000; ip rule delete table 7445',
  );
  await t.resolves(
    until('the relay is back', () => second.run('ip rule | grep 7445'), 90).then(() => sees('192.168.77.9')),
    'a node repairs its relay',
  );
});

t.test('only other nodes can send into the relay', options, async (t) => {
  const lab = await startLab(t);
  const [first, second] = lab.machines;
  const [, b] = [await first.startPod('a'), await second.startPod('b'), await second.startPod('c')];
  await (await publish(lab.client, 'web', { annotations, ports, externalIPs }))(b);
  await clientOf(lab).tcp('192.168.77.1:80', 'b [::ffff:192.168.77.9]');
  await second.writeRules(`table ip test { chain in { type filter hook input priority 0;
    udp dport 7445 udp length 9 counter; }; }`);
  const send = `require('node:dgram').createSocket('udp4').send('?', 7445, process.argv[1], process.exit)`;
  const fromPod = async (machine: typeof first, pod: string) =>
    await once(await machine.runInPod(pod, send, ['10.42.2.1']), 'exit');
  await lab.outside.runInNetwork(process.execPath, ['-e', send, '192.168.77.2']);
  await fromPod(first, 'a');
  await fromPod(second, 'c');
  await first.runInNetwork(process.execPath, ['-e', send, '10.42.2.1']);
  const count = async () => /packets (\d+)/.exec(await second.run('nft list table ip test'))?.[1];
  await until('the packet of the node arrives', async () => (await count()) !== '0');
  t.equal(await count(), '1');
});
