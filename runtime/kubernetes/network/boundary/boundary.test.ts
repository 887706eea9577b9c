/** A node between two networks, whose neighbours have it as their router. Needs root. */
import { execFileSync } from 'node:child_process';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { object, startLab } from '../testing/lab.ts';
import { Machine, whyNoMachines } from '../testing/machines.ts';
import { type ForwardingFacts, forwardingRules } from './forwarding-rules.ts';
import { managementRules } from './management-rules.ts';

t.setTimeout(300_000);

const at = (address: string, port = 8080) =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;

/** Returns the names of the servers that answer at all of their addresses, and marks those with only some. */
async function reached(
  from: Machine,
  targets: Readonly<Record<string, readonly string[]>>,
  pod = '',
): Promise<string> {
  const prefix = pod && `ip netns exec ${pod}`;
  const answers = async (address: string) =>
    (await from.run(`${prefix} timeout 2 wget -q -O - http://${address}/cgi-bin/who || true`)) !== '';
  const found = await Promise.all(
    Object.entries(targets).map(async ([name, addresses]) => {
      const count = (await Promise.all(addresses.map(answers))).filter(Boolean).length;
      return count === 0 ? [] : count === addresses.length ? name : `${name}(partly)`;
    }),
  );
  return found.flat().join(' ');
}

/** Starts a computer behind a new link of the node. */
async function plugIn(node: Machine, link: string, number: number): Promise<Machine> {
  const computer = await Machine.start({ addresses: [], pods: [] });
  t.teardown(() => computer.close());
  const words = `--target ${node.pid} --net ip link add ${link} up type veth peer name eth0 netns ${computer.pid}`;
  execFileSync('nsenter', words.split(' '));
  const addresses = (last: number, name: string) =>
    `ip address add 192.168.${number}.${last}/24 dev ${name}; ip address add fd${number}::${last}/64 dev ${name} nodad`;
  await node.run(addresses(1, link));
  await computer.run(`ip link set eth0 up; ${addresses(2, 'eth0')}
    ip route add default via 192.168.${number}.1; ip route add default via fd${number}::1`);
  await computer.serve(link);
  return computer;
}

await t.test('a node between two networks', { skip: whyNoMachines(), timeout: 300_000 }, async (t) => {
  const { client, machines, outside } = await startLab(t);
  const [node, other] = machines;
  const [near, far] = [await node.startPod('near'), await other.startPod('far')];
  const plant = await plugIn(node, 'eth1', 78);
  await outside.run('ip route add default via 192.168.77.1; ip route add default via fd77::1');
  await Promise.all([outside.serve('outside'), node.serve('node', '', 6443)]);
  const spec = {
    type: 'NodePort',
    ipFamilyPolicy: 'RequireDualStack',
    ports: [{ port: 80, nodePort: 30_080 }],
  };
  const service = await client.create(resources.services, object('Service', 'web', { spec }));
  for (const [index, addressType] of ['IPv4', 'IPv6'].entries())
    await client.create(resources.endpointSlices, {
      ...object('EndpointSlice', 'web', {
        addressType,
        ports: [{ name: '', port: 8080 }],
        endpoints: [{ addresses: [far[index]], nodeName: 'node-2' }],
      }),
      metadata: {
        name: `web-${index}`,
        namespace: 'default',
        labels: { 'kubernetes.io/service-name': 'web' },
      },
    });
  const targets = {
    nodePort: ['192.168.77.1', 'fd77::1'].map((one) => at(one, 30_080)),
    pods: [...near, ...far].map((one) => at(one)),
    clusterIp: (service.spec?.clusterIPs ?? []).map((one) => at(one, 80)),
    nodeInside: ['10.42.1.1', 'fd42:0:0:1::1'].map((one) => at(one, 6443)),
    plant: ['192.168.78.2', 'fd78::2'].map((one) => at(one)),
  };
  const office = { office: ['192.168.77.9', 'fd77::9'].map((one) => at(one)) };
  const all = Object.keys(targets).join(' ');
  await until('a pod reaches everything', async () => (await reached(node, targets, 'near')) === all, 60);
  const use = (facts: Partial<ForwardingFacts>) =>
    node.writeRules(forwardingRules({ tunnel: 'trivet0', exceptions: [], ownFamilies: [], ...facts }));

  await t.test('a neighbour reaches only what is published', async (t) => {
    t.equal(await reached(outside, targets), 'nodePort');
  });

  await t.test('a host port on loopback stays there', async (t) => {
    const ports = [{ containerPort: 8080, hostPort: 5432, hostIP: '127.0.0.1' }];
    const pod = await client.create(
      resources.pods,
      object('Pod', 'near', { spec: { nodeName: 'node-1', containers: [{ name: 'a', image: 'a', ports }] } }),
    );
    await client.update(resources.pods, { ...pod, status: { podIPs: [{ ip: near[0]! }] } }, 'status');
    await until('it has a rule', () => node.run('nft list map ip trivet-services services | grep 5432'));
    await plant.run(`ip address delete 127.0.0.1/8 dev lo
      echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet`);
    t.equal(await reached(plant, { loopback: ['127.0.0.1:5432'] }), '');
  });

  await t.test('an exception opens one destination, in one direction', async (t) => {
    await use({ exceptions: [{ from: 'eth0', to: 'pods' }] });
    t.equal(await reached(outside, targets), 'nodePort pods');
    await use({ exceptions: [{ from: 'eth*', to: 'services' }] });
    t.equal(await reached(outside, targets), 'nodePort clusterIp');
    await use({
      exceptions: [
        { from: 'eth0', to: 'eth1' },
        { from: '192.168.77.9', to: '10.96.0.0/12' },
        { from: '192.168.77.10', to: 'pods' },
      ],
    });
    const answers = await Promise.all([reached(outside, targets), reached(plant, office)]);
    t.strictSame(answers, ['nodePort clusterIp(partly) plant', '']);
  });

  await t.test('a host that is a router stays one, but not for the cluster', async (t) => {
    await use({ ownFamilies: ['ipv4', 'ipv6'] });
    t.equal(await reached(outside, targets), 'nodePort plant');
    await use({ ownFamilies: ['ipv4'] });
    t.equal(await reached(plant, office), 'office(partly)');
    await use({});
  });

  await t.test('the containers of another engine get out, and stay closed', async (t) => {
    const container = await plugIn(node, 'docker0', 79);
    const answers = await Promise.all([
      reached(container, targets),
      reached(outside, { container: ['192.168.79.2', 'fd79::2'].map((one) => at(one)) }),
    ]);
    t.strictSame(answers, ['nodePort plant', '']);
  });

  await t.test('a bridge that passes its frames through the filters keeps working', async (t) => {
    const [one, two] = [await plugIn(node, 'tap0', 80), await plugIn(node, 'tap1', 81)];
    await node.run(`ip link add br0 up type bridge nf_call_iptables 1
      for link in tap0 tap1; do ip address flush $link; ip link set $link master br0; done
      ip address add 192.168.80.1/24 dev br0`);
    await two.run('ip address add 192.168.80.3/24 dev eth0');
    t.equal(await reached(one, { guest: ['192.168.80.3:8080'], plant: ['192.168.78.2:8080'] }), 'guest');
  });

  await t.test('listed clients, members and pods reach the management ports', async (t) => {
    const api = { api: ['192.168.77.1', 'fd77::1'].map((one) => at(one, 6443)) };
    const limit = async (sources: readonly string[]) => {
      const memberAddresses = ['192.168.77.2', 'fd77::2'];
      await node.writeRules(managementRules({ sources, ports: [6443], memberAddresses, tunnel: 'trivet0' }));
      return await Promise.all([
        ...[outside, plant, other, node].map((from) => reached(from, api)),
        reached(node, api, 'near'),
        reached(other, api, 'far'),
      ]);
    };
    t.strictSame(await limit(['eth1']), ['', 'api', 'api', 'api', 'api', 'api']);
    t.strictSame(await limit(['192.168.77.8/29', 'fd77::9']), ['api', '', 'api', 'api', 'api', 'api']);
  });
});
