/**
 * A machine between an office and a plant. On each side, a neighbour has it as the router for everything, and
 * reaches only the published and the documented ports, over IPv4 and IPv6. Needs root.
 */
import t, { type Test } from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { escapeValue } from '../../../image/local/qemu/machine/command-line.ts';
import { range } from '../../../image/local/qemu/switch/testing/port-scan.ts';
import { VirtualSwitch } from '../../../image/local/qemu/switch/virtual-switch.ts';
import { whyNoMachines } from '../../../runtime/kubernetes/network/testing/machines.ts';
import { until } from '../../../runtime/testing/until.ts';
import { type Neighbour, startNeighbour, type Target } from '../testing/neighbour.ts';
import { calm, formingLimitSeconds, stageImage, stageLab, withBootFiles } from '../testing/stage.ts';

const options = { timeout: 3_000_000, skip: whyNoMachines() };
t.setTimeout(2 * options.timeout);

const settings = `network:
  interfaces:
    - { name: eth0, dhcp: false, addresses: [10.77.0.11/24, "fd00:77::11/64"] }
    - { name: eth1, dhcp: false, addresses: [10.78.0.11/24, "fd00:78::11/64"] }
`;
const documented = [6443, 7443, 8443, 10_250];
const [composePort, hostPort, nodePort] = [8081, 8082, 30_080];
const clusterIps = ['10.96.0.50', 'fd42:7472:6977::50'];

interface Side extends Neighbour {
  readonly name: string;
  /** The machine's addresses on this side. */
  readonly card: readonly string[];
  /** The neighbour's own server. */
  readonly server: readonly Target[];
}

async function startSide(t: Test, name: string, number: number, at: VirtualSwitch): Promise<Side> {
  const [own, card] = [
    [`10.${number}.0.2`, `fd00:${number}::2`],
    [`10.${number}.0.11`, `fd00:${number}::11`],
  ] as const;
  const neighbour = await startNeighbour(t, name, at, [
    [`${own[0]}/24`, card[0]],
    [`${own[1]}/64`, card[1]],
  ]);
  return { ...neighbour, name, card, server: own.map((host) => [host, 8080]) };
}

/** Boots the machine. `crossed` has what went through it until its cluster had formed. */
async function boot(t: Test, config: string) {
  const image = await stageImage('qemu-tests/scenarios/testing/two-cards/two-cards.yaml');
  const lab = stageLab(t, image, { ...calm, direct: true, memoryMebibytes: 1024 });
  const second = new VirtualSwitch({ directory: lab.directory });
  t.teardown(() => second.close());
  const office = await startSide(t, 'office', 77, lab.virtualSwitch);
  const plant = await startSide(t, 'plant', 78, second);
  const machine = await lab.addMachine({
    image: withBootFiles(image, lab.directory, { 'machine.yaml': settings, 'trivet.yaml': config }),
  });
  await machine.powerOn({
    extraArguments: [
      '-netdev',
      `stream,id=second,server=off,addr.type=unix,addr.path=${escapeValue(await second.addPort('second'))}`,
      '-device',
      'virtio-net-pci,netdev=second,mac=52:54:00:00:01:01,romfile=',
    ],
  });
  let isBooting = true;
  const formed = waitForCluster([machine], formingLimitSeconds).finally(() => {
    isBooting = false;
  });
  const crossed: string[] = [];
  const watch = async (): Promise<void> => {
    while (isBooting) crossed.push(...(await answering(office, plant.server)));
  };
  await Promise.all([formed, watch()]);
  return { machine, office, plant, crossed };
}

/** Returns the targets that accept or refuse a connection. Both show that packets get there. */
async function answering({ dial }: Side, targets: readonly Target[]): Promise<readonly string[]> {
  const answers = await dial(targets);
  return targets.filter((_, index) => answers[index] !== 'silent').map((target) => target.join(' '));
}

async function openPorts({ dial }: Side, host: string, ports: readonly number[]): Promise<readonly number[]> {
  const answers = await dial(ports.map((port) => [host, port]));
  return ports.filter((_, index) => answers[index] === 'open');
}

await t.test('a machine with pods and the default settings', options, async (t) => {
  const { machine, office, plant, crossed } = await boot(t, 'cluster: { expect: 1 }\n');
  t.strictSame(crossed, [], 'nothing is routed during the boot');
  const read = (port: number, page: string, pattern: RegExp) =>
    until(
      `${page} at port ${port} matches ${pattern}`,
      async () => {
        const url = `http://${office.card[0]}:${port}/cgi-bin/${page}`;
        const text = await office.computer.run(`wget -q -T 20 -O - ${url} || true`);
        return pattern.test(text) && text;
      },
      formingLimitSeconds,
    );
  const addressesIn = (text: string) =>
    text.match(/(?<=inet6? |Connecting to database:8080 \()[\da-f.:]+(?=\/|:8080)/g) ?? [];
  const database = addressesIn(await read(composePort, 'database', /inet6/));
  t.equal(database.length, 3, 'the shop reaches the database, which has a cluster IP and two pod addresses');
  const page = addressesIn(await read(hostPort, 'who', /inet6/));
  await read(nodePort, 'device', /plant .*10\.78\.0\.11.*plant .*fd00:78::11/s);
  const nodeInside = page.map((address) => address.replace(/[\da-f]+$/, '1'));
  const inside: readonly Target[] = [
    ...[...database, ...page, ...clusterIps].map((host) => [host, 8080] as const),
    ...nodeInside.map((host) => [host, 6443] as const),
    ['10.96.0.1', 443],
    ['10.96.0.10', 53],
    ['169.254.0.53', 10_053],
  ];

  for (const [side, other] of [
    [office, plant],
    [plant, office],
  ] as const) {
    t.strictSame(await answering(side, [...inside, ...other.server]), [], `${side.name} gets no further`);
    for (const host of side.card) {
      // The load balancer gives the Compose project the node's first address of IPv4.
      const published = [hostPort, nodePort, ...(host === office.card[0] ? [composePort] : [])];
      t.strictSame(
        await openPorts(side, host, range(1, 65_535)),
        [...documented, ...published].sort((a, b) => a - b),
        `the open TCP ports of ${host}`,
      );
    }
  }

  const value = [
    { from: 'eth0', to: 'eth1' },
    { from: 'eth0', to: 'services' },
  ];
  await machine.request('settings', { action: 'set', key: 'node.forwarding', value });
  const listed = [...plant.server, ...clusterIps.map((host) => [host, 8080] as const)];
  await until('the exceptions pass', async () => (await answering(office, listed)).length === 4, 120);
  t.strictSame(await answering(plant, [...inside, ...office.server]), [], 'in one direction only');
});

await t.test(
  'a machine without containers, whose management ports are for the office',
  options,
  async (t) => {
    const { office, plant, crossed } = await boot(t, 'node: { containers: off, managementFrom: [eth0] }\n');
    t.strictSame([...crossed, ...(await answering(office, plant.server))], [], 'nothing is routed');
    for (const host of office.card)
      await until(
        `the office reaches all management ports of ${host}`,
        async () => (await openPorts(office, host, documented)).length === documented.length,
        formingLimitSeconds,
      );
    for (const host of [...plant.card, ...office.card])
      t.strictSame(await openPorts(plant, host, documented), [], `the plant reaches none of ${host}`);
  },
);
