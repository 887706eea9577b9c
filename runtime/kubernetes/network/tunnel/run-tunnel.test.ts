/** Tests that pods of two machines reach each other through WireGuard. */
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { type LabOptions, startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';

t.setTimeout(120_000);

const skip = whyNoMachines();

t.test('pods reach pods of other machines, and keep their own source addresses', { skip }, async (t) => {
  const { client, machines, outside, warnings } = await startLab(t, { routesToPods: true });
  const [first, second] = machines;
  const [a = '', a6 = ''] = await first.startPod('a');
  const [b = '', b6 = ''] = await second.startPod('b');
  await until('the pods are connected', async () => /^b/.test(await first.get(`${b}:8080`, 'a')), 20);
  t.equal(await first.get(`${b}:8080`, 'a'), `b [::ffff:${a}]`);
  t.match(await second.get(`[${a6}]:8080`, 'b'), /^a \[fd42:0:0:2::2\]/);
  t.equal(await first.get(`[${b6}]:8080`), 'b [fd42:0:0:1::1]', 'the node has an address of its range');

  const received = (): Promise<string> => second.run('ip netns exec b grep ^Icmp: /proc/net/snmp');
  const before = await received();
  await outside.run('ip address add 10.42.1.99 dev lo && ip route add 10.42.2.0/24 via 192.168.77.2');
  await outside.run(`ping -c 1 -W 1 -I 10.42.1.99 ${b} || true`);
  t.equal(await received(), before, 'machines outside cannot send with the address of a pod');
  await outside.run(`ping -c 1 -W 1 ${b}`);
  t.not(await received(), before);

  await second.run('ip link set eth0 mtu 1460');
  await until('the tunnel follows the link', () => second.run('ip link show wg0 | grep "mtu 1380"'), 20);
  await second.run(`head -c 100000 /dev/zero >${second.directory}/pages/b/large`);
  const size = await first.run(`ip netns exec a wget -q -T 10 -O - http://${b}:8080/large | wc -c`);
  t.equal(size, '100000', 'a pod with the earlier MTU can send full packets');

  await second.run('ip address delete 192.168.77.2/24 dev eth0 && ip address add 192.168.77.22/24 dev eth0');
  const status = { addresses: [{ type: 'InternalIP', address: '192.168.77.22' }] };
  const ref = { ...resources.nodes, namespace: '', name: 'node-2', subresource: 'status' };
  await client.patch(ref, { kind: 'merge', body: { status } });
  await until('the new address is used', async () => /^b/.test(await first.get(`${b}:8080`, 'a')), 20);
  t.match(await first.run('wg show trivet0 endpoints'), /192\.168\.77\.22:51820/);

  await client.remove({ ...resources.nodes, namespace: '', name: 'node-2' });
  await until(
    'the removed node is no longer a peer',
    async () => (await first.run('wg show trivet0 peers')) === '',
    10,
  );
  t.not((await first.get(`${b}:8080`, 'a')).startsWith('b'), true);
  t.match(
    await first.get('10.42.1.200:8080', 'a'),
    /No route/,
    'a pod has no route to an unused address in the pod range of its own node',
  );
  t.same(warnings, []);
});

const families: readonly (readonly [string, NonNullable<LabOptions['addressesOf']>])[] = [
  ['only IPv6', (number) => [`fd77::${number}/64`]],
  ['only link-local IPv4 addresses', (number) => [`169.254.7.${number}/16`]],
];

for (const [name, addressesOf] of families) {
  t.test(`machines with ${name} connect their pods`, { skip }, async (t) => {
    const { machines, warnings } = await startLab(t, { addressesOf });
    const [first, second] = machines;
    const [a = ''] = await first.startPod('a');
    const [b = ''] = await second.startPod('b');
    await until('the pods are connected', async () => /^b/.test(await first.get(`${b}:8080`, 'a')), 20);
    t.equal(await first.get(`${b}:8080`, 'a'), `b [::ffff:${a}]`);
    t.same(warnings, []);
  });
}
