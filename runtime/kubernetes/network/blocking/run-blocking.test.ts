/** Tests the blocked destinations in a real kernel, with a mock server at a documentation address. */
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';

t.setTimeout(600_000);

t.test('pods cannot reach the listed destinations', { skip: whyNoMachines() }, async (t) => {
  let blocked: readonly string[] = [];
  const { machines, outside, networks } = await startLab(t, { blocked: () => blocked, routesToPods: true });
  const [node, other] = machines;
  const [pod] = await node.startPod('a');
  const mock = '192.0.2.254';
  await outside.run(`ip address add ${mock} dev eth0; ip route add ${pod} via 192.168.77.1 src ${mock}`);
  await node.run(`ip route add ${mock} via 192.168.77.9`);
  for (const port of [53, 80, 81, 7443]) await outside.serve('open', '', port);
  for (const machine of [node, other]) await machine.serve('open', '', 7443);
  const expect = (address: string, answer: RegExp) =>
    t.resolves(
      until(address, async () => answer.test(await node.get(address, 'a')), 30),
      `${address}: ${answer}`,
    );
  const peers = ['192.168.77.1', '10.42.1.1', '192.168.77.2', '10.42.2.1', '[fd77::2]'];
  const listed = [`${mock}:80`, '192.168.77.9:81', ...peers.map((address) => `${address}:7443`)];
  for (const address of listed) await expect(address, /^open/);

  blocked = [mock, '192.168.77.9/29:81', 'peers', '2001:DB8::/32'];
  for (const address of listed) await expect(address, /refused/);
  for (const address of [`${mock}:53`, '192.168.77.9:80', '192.168.77.9:7443'])
    await expect(address, /^open/);
  t.match(await node.get(`${mock}:80`), /^open/, 'the machine itself is not affected');
  t.match(await outside.get(`${pod}:8080`), mock, 'a pod can answer a blocked address');
  t.same(networks[0]?.blocking.warnings(), []);

  await node.run(`ip netns add guest; ip link add podman0 type veth peer name eth0 netns guest
    ip address add 198.51.100.1/24 dev podman0; ip link set podman0 up
    ip -n guest address add 198.51.100.2/24 dev eth0; ip -n guest link set eth0 up`);
  t.match(await node.get('198.51.100.1:7443', 'guest'), /^open/, 'the containers of Podman are no pods');
  for (const digit of '059af') {
    await node.run(`link=$(ip -o address show to 198.51.100.1 | cut -d' ' -f2)
      ip link set $link down; ip link set $link name pod${digit.repeat(10)}1 up`);
    t.match(await node.get('198.51.100.1:7443', 'guest'), /refused/, `a link pod${digit}… leads to a pod`);
  }

  blocked = [];
  await expect(`${mock}:80`, /^open/);
});
